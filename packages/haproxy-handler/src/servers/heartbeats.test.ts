import { expect, test } from 'vitest';
import { Heartbeats } from './heartbeats.ts';

const STEP_MS = 100;
const BLOCKAGE = { check: 'http', unread: [40_000] } as const;

/** Simulates time. The first letter of a node's name is its backend. */
function simulation(isMachineBusy = false) {
  const heartbeats = new Heartbeats();
  let now = 0;
  return {
    heartbeats,
    now: () => now,
    /** The balancer itself does not run. */
    stall(ms: number) {
      now += ms;
    },
    /** @returns after how many ms each node began to hang */
    run(ms: number, beating: readonly string[], blocked: readonly string[] = []) {
      const hung: Record<string, number> = {};
      for (let elapsed = STEP_MS; elapsed <= ms; elapsed += STEP_MS) {
        now += STEP_MS;
        if (now % 300 === 0)
          for (const name of beating)
            heartbeats.beat(name, name.charAt(0), now, blocked.includes(name) ? BLOCKAGE : undefined);
        for (const name of heartbeats.check(now, () => isMachineBusy)) hung[name] = elapsed;
      }
      return hung;
    },
  };
}

function steady(isMachineBusy = false) {
  const cluster = simulation(isMachineBusy);
  cluster.run(6_000, ['a1', 'a2', 'a3', 'b1']);
  return cluster;
}

test('a silent node hangs after 1.2 s, and recovers with its next heartbeat', () => {
  const { run, heartbeats, now } = steady();
  expect(run(9_000, ['a1', 'a2', 'b1'])).toEqual({ a3: 1_200 });
  expect(heartbeats.beat('a3', 'a', now())).toBe(true);
  expect(heartbeats.isHung('a3')).toBe(false);
});

test('the last nodes of a backend never hang, whatever other backends do', () => {
  expect(steady().run(60_000, ['b1'])).toEqual({});
  expect(steady().run(60_000, ['a1', 'a2', 'a3'])).toEqual({});
});

test('nodes that stall one heartbeat apart all stay', () => {
  const { run } = steady();
  expect({ ...run(300, ['a1']), ...run(9_000, []) }).toEqual({});
});

test('after a common stall, the first node to recover gives the others time', () => {
  const { run } = steady();
  run(3_000, []);
  expect(run(4_500, ['a1'])).toEqual({});
  expect(Object.keys(run(3_000, ['a1', 'a2']))).toEqual(['a3']);
});

test('a hung node stays hung when the others stall too', () => {
  const { run, heartbeats } = steady();
  run(3_000, ['a1', 'a2']);
  run(3_000, []);
  expect(heartbeats.isHung('a3')).toBe(true);
});

test('the timeout is 5 s on a busy machine', () => {
  expect(steady(true).run(9_000, ['a1', 'a2'])).toEqual({ a3: 5_100 });
});

test('a late heartbeat raises the timeout for a while', () => {
  const { run } = steady();
  const all = ['a1', 'a2', 'a3'];
  run(600, ['a1', 'a2']);
  run(300, all);
  expect(run(2_400, ['a1', 'a2'])).toEqual({});
  run(33_000, all);
  expect(run(9_000, ['a1', 'a2'])).toEqual({ a3: 1_200 });
});

test('a balancer that was stalled itself gives the nodes time', () => {
  const { run, stall } = steady();
  stall(9_000);
  expect(run(4_500, ['a1'])).toEqual({});
});

test('a node whose app responds stays without heartbeats', () => {
  const { run, heartbeats, now } = steady();
  for (let round = 0; round < 10; round += 1) {
    expect(run(900, ['a1', 'a2'])).toEqual({});
    heartbeats.responded('a3', now());
  }
});

test('a node that has never sent a heartbeat neither hangs nor vouches for the machine', () => {
  const { run, heartbeats } = simulation();
  run(6_000, ['a1']);
  heartbeats.responded('a2', 6_000);
  expect(run(9_000, [])).toEqual({});
  expect(heartbeats.isHung('a2')).toBe(false);
});

const ALL = ['a1', 'a2', 'a3', 'b1'];

test('a blocked app counts from its first report until its last', () => {
  const { run, heartbeats, now } = steady();
  expect(run(900, ALL, ['a3'])).toEqual({ a3: 300 });
  expect(heartbeats.blockageOf('a3')).toEqual(BLOCKAGE);
  expect(heartbeats.beat('a3', 'a', now(), BLOCKAGE)).toBe(false);
  expect(heartbeats.beat('a3', 'a', now())).toBe(true);
  expect(heartbeats.blockageOf('a3')).toBeUndefined();
});

test('apps that block together all stay', () => {
  expect(steady().run(9_000, ALL, ALL)).toEqual({});
});

test('an app that has a backlog but completes responses is only busy', () => {
  const { run, heartbeats, now } = steady();
  for (let second = 0; second < 10; second += 1) {
    heartbeats.completed('a3', now());
    expect(run(1_000, ALL, ['a3'])).toEqual({});
  }
});
