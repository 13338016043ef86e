import { expect, it, vi } from 'vitest';
import { untilOthersKnow } from './leave.ts';

const record = (Name: string, Status: string) => ({
  Name,
  Status,
  Addr: Uint8Array.of(),
  Port: 7946,
  Tags: {},
});
const never = new AbortController().signal;

it('waits until the agent itself has left, and for the next gossip', async () => {
  const own = ['alive', 'leaving', 'left'];
  const members = vi.fn(async () => [record('s1', own.shift() ?? 'none'), record('ha', 'alive')]);
  await untilOthersKnow('s1', members, never);
  expect(members).toHaveBeenCalledTimes(3);
});

it('waits only until the agent has begun to leave where no other node is left', async () => {
  const own = ['alive', 'leaving'];
  const members = vi.fn(async () => [
    record('s1', own.shift() ?? 'none'),
    record('ha', 'left'),
    record('s2', 'leaving'),
  ]);
  await untilOthersKnow('s1', members, never);
  expect(members).toHaveBeenCalledTimes(2);
});

it('returns at the timeout', async () => {
  const over = new AbortController();
  const members = async () => {
    over.abort();
    return [record('s1', 'leaving'), record('ha', 'alive')];
  };
  await untilOthersKnow('s1', members, over.signal);
});
