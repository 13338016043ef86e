import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type CaFault, HOST, type PeerFault, Simulation } from './simulation.ts';
import { DAY, HOUR, MINUTE, SECOND } from './time.ts';

const PEER_FAULTS: readonly PeerFault[] = ['down', 'full disk', 'cut off', 'hanging', 'crashing'];
const CA_FAULTS: readonly CaFault[] = ['unavailable', 'rejecting', 'losing responses'];
const PEERS = 3;
const STEPS_PER_LIFETIME = 720;

const mostWithin = (times: readonly number[], windowMs: number) =>
  Math.max(0, ...times.map((start) => times.filter((at) => at >= start && at < start + windowMs).length));

it('under any sequence of failures, a certificate is renewed in time if one healthy peer remains', async () => {
  const perPeer = <T>(each: fc.Arbitrary<T>) => fc.array(each, { minLength: PEERS, maxLength: PEERS });
  const phase = fc.record({
    steps: fc.integer({ min: 1, max: STEPS_PER_LIFETIME / 2 }),
    faults: perPeer(fc.constantFrom(undefined, ...PEER_FAULTS)),
    restarts: perPeer(fc.boolean()),
    caFault: fc.constantFrom(undefined, ...CA_FAULTS),
  });
  const lifetime = fc.constantFrom(DAY, 6 * DAY, 45 * DAY, 90 * DAY);
  const phases = fc.array(phase, { minLength: 10, maxLength: 16 });
  let renewals = 0;
  await fc.assert(
    fc.asyncProperty(lifetime, fc.nat(PEERS - 1), phases, async (lifetimeMs, healthy, sequence) => {
      const world = new Simulation(PEERS);
      const stepMs = lifetimeMs / STEPS_PER_LIFETIME;
      const witness = world.peers[healthy];
      world.lifetimeMs = lifetimeMs;
      await world.run(3 * SECOND);
      for (const { steps, faults, restarts, caFault } of sequence) {
        for (const [index, peer] of world.peers.entries()) {
          peer.fault = index === healthy ? undefined : faults[index];
          if (restarts[index]) peer.restart();
        }
        await world.run(steps * stepMs, stepMs, () => {
          const remainingMs =
            Date.parse(witness?.manager.status()[0]?.certificate?.expiresAt ?? '') - world.now;
          if (!(remainingMs > 0)) expect.fail(`the certificate has expired ${-remainingMs} ms ago`);
          // No client can renew while the CA fails, so the CA works during the last eighth of a certificate's life.
          world.caFault = remainingMs > lifetimeMs / 8 ? caFault : undefined;
        });
      }
      expect(mostWithin(world.rejected, HOUR)).toBeLessThanOrEqual(4);
      expect(mostWithin(world.issued, Math.min(7 * DAY, lifetimeMs))).toBeLessThanOrEqual(4);
      renewals += world.issued.length - 1;
    }),
    { numRuns: 25 },
  );
  expect(renewals).toBeGreaterThan(60);
});

it.each([
  ['one day', DAY, 10 * MINUTE],
  ['five minutes', 5 * MINUTE, 5 * SECOND],
])('certificates that last %s never expire', async (_, lifetimeMs, stepMs) => {
  const world = new Simulation(1);
  world.lifetimeMs = lifetimeMs;
  await world.run(2 * SECOND);
  await world.run(14 * lifetimeMs - stepMs, stepMs, () =>
    expect(world.peers[0]?.secureHosts).toEqual([HOST]),
  );
  expect(world.issued).toHaveLength(28);
});

it.each([0, 1])('a peer takes over when peer %i has a full disk, which that one reports', async (index) => {
  const world = new Simulation(2);
  for (const peer of world.peers.slice(index, index + 1)) peer.fault = 'full disk';
  await world.run(30 * SECOND);
  expect(world.peers.map(({ secureHosts }) => secureHosts)).toEqual([[HOST], [HOST]]);
  expect(world.peers[index]?.manager.problems()).toEqual(['certificates cannot be stored: the disk is full']);
  expect(world.issued).toHaveLength(1);
});

it.each([
  ['unavailable', 20 * SECOND],
  ['rejecting', MINUTE],
] as const)(
  'a CA that is %s for 30 s costs little more, despite peers and restarts',
  async (fault, delayMs) => {
    const world = new Simulation(5);
    world.caFault = fault;
    for (let round = 0; round < 10; round += 1) {
      await world.run(3 * SECOND);
      for (const peer of world.peers) peer.restart();
    }
    world.caFault = undefined;
    await world.run(delayMs);
    expect(world.peers.map(({ secureHosts }) => secureHosts.length)).toEqual([1, 1, 1, 1, 1]);
    expect(world.issued).toHaveLength(1);
  },
);

it.each([1, 2])(
  'an issued certificate survives a failed download and a restart of %i peers',
  async (peers) => {
    const world = new Simulation(peers);
    world.caFault = 'losing responses';
    await world.run(2 * SECOND);
    for (const peer of world.peers) peer.restart();
    await world.run(10 * SECOND);
    expect(world.peers[0]?.secureHosts).toEqual([HOST]);
    expect(world.issued).toHaveLength(1);
  },
);
