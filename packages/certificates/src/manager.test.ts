import { expect, it, vi } from 'vitest';
import { parseCustomCertificates } from './custom/parse.ts';
import { examplePair, silentLog } from './examples.ts';
import type { Issuer } from './issuer.ts';
import type { CertificateManagerOptions, TlsServer } from './manager.ts';
import { HOST, type SimulatedPeer, Simulation } from './simulation.ts';
import { DAY, MINUTE, SECOND } from './time.ts';

function start(hosts = [HOST], overrides: Partial<CertificateManagerOptions> = {}) {
  const world = new Simulation(1, hosts, overrides);
  const peer = world.peers[0] as SimulatedPeer;
  return { world, peer, status: () => peer.manager.status()[0] };
}

function custom(...ages: [issuer: string, days: number][]) {
  const files = ages.map(([issuer, days]) => {
    const startsAt = Date.now() - days * DAY;
    const { bundle } = examplePair([HOST], { issuer, startsAt, expiresAt: startsAt + 90 * DAY });
    return { path: `${issuer}.pem`, bytes: Buffer.from(bundle) };
  });
  return parseCustomCertificates(files).certificates;
}

it('an order that never completes does not block another host', async () => {
  const { world, peer } = start();
  peer.fault = 'hanging';
  await world.run(2 * SECOND);
  peer.fault = undefined;
  peer.manager.setHosts([HOST, 'other.example.com']);
  await world.run(2 * SECOND);
  expect(peer.secureHosts).toEqual(['other.example.com']);
});

it("a rejection is reported with the CA's reason and the time of the retry, which a refresh skips", async () => {
  const { world, peer, status } = start();
  const nextTryAt = new Date(world.now + MINUTE).toISOString();
  world.caFault = 'rejecting';
  await world.run(5 * SECOND);
  expect(status()).toEqual({ host: HOST, problem: 'The CA reports: no', nextTryAt });
  world.caFault = undefined;
  peer.manager.refresh();
  await world.run(2 * SECOND);
  expect(peer.secureHosts).toEqual([HOST]);
});

it('while the CA is unavailable, a host has a local certificate and is not redirected', async () => {
  const { world, peer, status } = start();
  world.caFault = 'unavailable';
  await world.run(2 * SECOND);
  expect(status()).toMatchObject({ certificate: { isLocal: true }, problem: 'The CA is down' });
  expect(peer.secureHosts).toEqual([]);
  world.caFault = undefined;
  await world.run(10 * SECOND);
  expect(status()).toEqual({ host: HOST, certificate: expect.objectContaining({ isLocal: false }) });
});

it('every peer reports a failing precheck, not only the one whose turn it is', async () => {
  const world = new Simulation(2, [HOST], {
    precheck: async () => ({ result: 'unresolved', problem: 'no DNS' }),
  });
  await world.run(2 * MINUTE);
  expect(world.peers.map(({ manager }) => manager.status()[0]?.problem)).toEqual(['no DNS', 'no DNS']);
  expect(world.issued).toEqual([]);
});

it('with a full disk, nothing is ordered and what exists is served, until there is room again', async () => {
  const { world, peer } = start();
  await world.run(2 * SECOND);
  peer.fault = 'full disk';
  peer.manager.setHosts([HOST, 'new.example.com']);
  await world.run(MINUTE);
  expect([peer.secureHosts, peer.manager.problems().length]).toEqual([[HOST], 1]);
  peer.fault = undefined;
  await world.run(2 * SECOND);
  expect([peer.secureHosts.length, peer.manager.problems(), peer.disk.size]).toEqual([2, [], 2]);
});

it('peers with different CAs do not keep replacing each other’s certificates', async () => {
  const { world, peer } = start();
  await world.run(DAY, 10 * MINUTE, () => {
    const certificate = peer.disk.get(HOST)?.certificate;
    if (certificate)
      peer.manager.merge([
        { host: HOST, certificate: { ...certificate, authority: 'x', at: world.now + 9 } },
      ]);
  });
  expect(world.issued).toHaveLength(4);
});

it('an expired certificate is served, but HTTP is no longer redirected to it', async () => {
  const { world, peer, status } = start();
  await world.run(2 * SECOND);
  world.caFault = 'rejecting';
  await world.run(92 * DAY, DAY);
  expect([status()?.certificate?.issuer, peer.secureHosts]).toEqual(['Example CA', []]);
});

it('*.localhost gets one certificate, and advice', async () => {
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const { world, status } = start(['*.localhost'], { log });
  await world.run(MINUTE);
  expect([log.info, log.warn, log.error].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 0]);
  expect(status()).toMatchObject({
    certificate: { isLocal: true },
    problem: expect.stringContaining('*.app.localhost'),
  });
});

it('a superseded custom certificate is named in the log, and nothing is ordered', async () => {
  const certificates = custom(['new', 1], ['old', 60]);
  const info = vi.fn();
  const { world, status } = start([HOST], {
    customCertificates: () => certificates,
    log: { ...silentLog, info },
  });
  await world.run(5 * SECOND);
  expect([status()?.certificate?.issuer, world.issued]).toEqual(['new', []]);
  expect(info.mock.calls).toEqual([[{ file: 'old.pem' }, expect.stringContaining('skipped')]]);
});

it('an expired custom certificate is reported', async () => {
  const certificates = custom(['old', 100]);
  const { world, status } = start([HOST], { customCertificates: () => certificates });
  await world.run(2 * SECOND);
  expect(status()?.problem).toMatch(/^the custom certificate has expired/);
});

it('if the server rejects the best certificate, the status shows the next best and the reason', async () => {
  const certificates = custom(['new', 1], ['old', 60]);
  const server: TlsServer = {
    serve: async (served) =>
      new Map(served.flatMap(({ pem }) => (pem === certificates[0]?.pem ? [[pem, 'weak']] : []))),
  };
  const { world, status } = start([HOST], { customCertificates: () => certificates, server });
  await world.run(2 * SECOND);
  await world.run(3 * MINUTE, SECOND, () => {
    expect(status()).toMatchObject({ certificate: { issuer: 'old' }, problem: 'new.pem was rejected: weak' });
  });
});

it('an expired custom certificate does not stop the renewal of an automatic one', async () => {
  let certificates: ReturnType<typeof custom> = [];
  const { world, status } = start([HOST], { customCertificates: () => certificates });
  await world.run(2 * SECOND);
  certificates = custom(['old', 100]);
  await world.run(100 * DAY, DAY);
  expect([status()?.certificate?.issuer, world.issued.length]).toEqual(['Example CA', 2]);
});

it('a restart resets a long backoff, because the configuration may have been corrected', async () => {
  const { world, peer } = start();
  world.caFault = 'rejecting';
  await world.run(DAY, MINUTE);
  world.caFault = undefined;
  peer.restart();
  await world.run(16 * MINUTE, MINUTE);
  expect(peer.secureHosts).toEqual([HOST]);
});

it('a certificate of a replaced account is reported until it has been replaced', async () => {
  const { world, peer } = start();
  await world.run(2 * SECOND);
  const issuer: Issuer = {
    name: 'ca',
    account: 'new',
    isTrusted: true,
    isCurrent: ({ account }) => account === 'new',
    renewalWindow: async () => undefined,
    issue: (request) => world.issue(request),
  };
  const next = start([HOST], { records: [...peer.disk.values()], chooseIssuer: () => issuer });
  expect(next.status()?.problem).toContain('not been replaced yet');
  await next.world.run(5 * SECOND);
  expect(next.status()?.problem).toBeUndefined();
});
