import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Joiner, type JoinerOptions } from './joiner.ts';
import { KeyMismatch } from './key-mismatch.ts';
import type { MemberRecord } from './wire.ts';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const at = (host: number) => `10.0.0.${host}:7946`;
const member = (host: number, Status = 'alive'): MemberRecord => ({
  Name: `n${host}`,
  Addr: Uint8Array.of(10, 0, 0, host),
  Port: 7946,
  Tags: {},
  Status,
});

let joiner: Joiner;
beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  joiner.close();
  vi.useRealTimers();
});

/** A joiner of the node n1 whose agent knows `members`; joining an address has no effect but to be recorded. */
function create(members: MemberRecord[], options: Partial<JoinerOptions> = {}) {
  const joined: string[] = [];
  joiner = new Joiner({
    node: 'n1',
    seeds: ['rollcall'],
    resolveSeeds: async () => [],
    isReachable: async () => true,
    join: async (addresses) => joined.push(...addresses),
    refresh: async () => joiner.observe(members),
    keyMismatch: new KeyMismatch(silent),
    onProblem: () => {},
    log: silent,
    ...options,
  });
  joiner.observe(members);
  return { joined, members };
}

test('a node without other members keeps trying all seeds except itself', async () => {
  const { joined } = create([member(1)], { resolveSeeds: async () => [1, 2, 3, 4, 5, 6].map(at) });
  await joiner.attempt();
  expect(joined.sort()).toEqual([2, 3, 4, 5, 6].map(at));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(joined.length).toBeGreaterThan(5 * 50);
});

test('an attempt that is under way joins nothing after the close', async () => {
  const { joined } = create([member(1)], {
    resolveSeeds: async () => [at(2)],
    isReachable: async () => {
      joiner.close();
      return true;
    },
  });
  await joiner.attempt();
  expect(joined).toEqual([]);
});

test.each([
  ['the seeds resolve to no other node', [], undefined],
  ['no seed is responding', [at(2)], undefined],
  ['no other node accepts this one', [at(2)], 'another key'],
])('a node that stays alone logs the reason once: %s', async (why, addresses, reason) => {
  const info = vi.fn();
  create([member(1)], {
    resolveSeeds: async () => [at(1), ...addresses],
    isReachable: async () => reason !== undefined,
    join: async () => {
      throw new Error(reason);
    },
    log: { ...silent, info },
  });
  await joiner.attempt();
  await vi.advanceTimersByTimeAsync(9_000);
  expect(info).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(info.mock.calls).toEqual([[{ seeds: ['rollcall'], addresses, reason }, `not joined yet: ${why}`]]);
});

test('a node with another gossip key reports that problem until it is over, and rarely tries again', async () => {
  const problems: (string | undefined)[] = [];
  const tried: string[] = [];
  const seeds = [2, 3, 4].map(at);
  const { members } = create([member(1)], {
    resolveSeeds: async () => seeds,
    join: async ([address = '']) => {
      tried.push(address);
      throw new Error(address === at(4) ? 'EOF' : 'No installed keys could decrypt the message');
    },
    onProblem: (problem) => problems.push(problem),
  });
  await joiner.attempt();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(problems).toEqual([expect.stringMatching(/10\.0\.0\.[23] has a different gossip key/)]);
  const countOf = (host: number) => tried.filter((address) => address === at(host)).length;
  expect(countOf(2)).toBeLessThan(8);
  expect(countOf(4)).toBeGreaterThan(50);

  seeds.splice(0, 2);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(problems.slice(1)).toEqual([undefined]);
  seeds.push(at(2));
  await vi.advanceTimersByTimeAsync(1_000);
  members.push(member(3));
  joiner.observe(members);
  expect(problems.slice(2)).toEqual([expect.stringContaining('10.0.0.2'), undefined]);
});

test('the first attempt uses the addresses resolved by prepare(), each later one resolves the seeds again', async () => {
  let resolved = 1;
  const { joined } = create([member(1)], {
    resolveSeeds: async () => {
      resolved += 1;
      return [at(resolved)];
    },
  });
  joiner.prepare();
  expect(resolved).toBe(2);
  await joiner.attempt();
  expect([resolved, joined]).toEqual([2, [at(2)]]);
  await joiner.attempt();
  expect(joined).toEqual([2, 3].map(at));
});

test('a node with other members tries the seeds that are not members every 30 s', async () => {
  const { joined, members } = create([member(1), member(2)], { resolveSeeds: async () => [2, 3].map(at) });
  await joiner.attempt();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(joined).toEqual([3, 2, 3].map(at));
  members.push(member(3));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(joined).toEqual([3, 2, 3, 3].map(at));
});

test('a balancer checks the seeds every second while it knows only other balancers', async () => {
  const withRole = (host: number, role: string) => ({ ...member(host), Tags: { role } });
  const resolveSeeds = vi.fn(async () => []);
  const { members } = create([withRole(1, 'balancer'), withRole(2, 'balancer')], { resolveSeeds });
  const checksIn10s = async () => {
    joiner.observe(members);
    resolveSeeds.mockClear();
    await vi.advanceTimersByTimeAsync(10_000);
    return resolveSeeds.mock.calls.length;
  };
  await joiner.attempt();
  expect(await checksIn10s()).toBeGreaterThanOrEqual(10);
  members.push(withRole(3, 'backend'));
  expect(await checksIn10s()).toBe(1);
  members.pop();
  expect(await checksIn10s()).toBeGreaterThanOrEqual(10);
});

test('some time after it joined, a node joins one of the members a second time', async () => {
  const { joined } = create([member(1), member(2), member(3, 'leaving')]);
  await vi.advanceTimersByTimeAsync(1_999);
  expect(joined).toEqual([]);
  await vi.advanceTimersByTimeAsync(120_000);
  expect(joined).toHaveLength(1);
  expect([2, 3].map(at)).toContain(joined[0]);
});

test('the second join is tried until it works, unless the node is alone or closed', async () => {
  let reachable = false;
  const { joined, members } = create([member(1), member(2)], { isReachable: async () => reachable });
  await vi.advanceTimersByTimeAsync(2_000);
  reachable = true;
  expect(joined).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(joined).toEqual([at(2)]);

  reachable = false;
  members.splice(1, 1, member(2, 'failed'));
  joiner.observe(members);
  joiner.observe([member(1), member(2)]);
  reachable = true;
  await vi.advanceTimersByTimeAsync(2_000);
  expect(joined).toEqual([at(2), at(2)]);
  joiner.observe(members);
  joiner.observe([member(1), member(2)]);
  joiner.close();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(joined).toEqual([at(2), at(2)]);
});

test('a node that lost all others tries their last addresses at once', async () => {
  const { joined, members } = create([member(1), member(2), member(3, 'leaving')]);
  await joiner.attempt();
  members.splice(1, 2, member(2, 'failed'), member(3, 'left'));
  joiner.observe(members);
  await vi.advanceTimersByTimeAsync(0);
  expect(joined.sort()).toEqual([2, 3].map(at));
});

test('one join is enough when it brings all other members', async () => {
  const members = [member(1)];
  const { joined } = create(members, {
    resolveSeeds: async () => [2, 3, 4, 5].map(at),
    join: async (addresses) => {
      joined.push(...addresses);
      members.push(member(2), member(3), member(4), member(5));
      return addresses.length;
    },
  });
  await joiner.attempt();
  expect(joined).toHaveLength(1);
});

test('an unresponsive seed does not delay a join through another', async () => {
  const { joined } = create([member(1)], {
    resolveSeeds: async () => [2, 3].map(at),
    isReachable: (address) => (address === at(2) ? new Promise(() => {}) : Promise.resolve(true)),
    join: async (addresses) => {
      joined.push(...addresses);
      joiner.observe([member(1), member(2), member(3)]);
      return addresses.length;
    },
    refresh: async () => {},
  });
  await joiner.attempt();
  expect(joined).toEqual([at(3)]);
});

test('seeds that cannot be reached are skipped, and a join that fails is followed by the next', async () => {
  const attempts: string[] = [];
  create([member(1)], {
    resolveSeeds: async () => [2, 3, 4, 5].map(at),
    isReachable: async (address) => address !== at(3),
    join: async (addresses) => {
      attempts.push(...addresses);
      throw new Error('refused');
    },
  });
  await joiner.attempt();
  expect(attempts.sort()).toEqual([2, 4, 5].map(at));
});
