import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ask, type SendQuery } from './ask.ts';
import { drainQuery } from './query.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const log = { debug() {}, info() {}, warn() {}, error() {} };
const payload = { node: 's1', boot: 'x' };
const asking = (send: SendQuery) =>
  ask({ self: 's1', records: [], send, log }, drainQuery, payload, { nodes: ['ha'], timeoutMs: 1_000 });

test('when the agent exits during a query, its nodes are missing at the deadline', async () => {
  const result = asking(async () => {});
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await result).toMatchObject({ missing: ['ha'] });
});

test('a query that cannot be sent in time is never sent', async () => {
  let given: AbortSignal | undefined;
  const result = asking((_query, signal) => {
    given = signal;
    return new Promise(() => {});
  });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await result).toMatchObject({ missing: ['ha'] });
  expect(given?.aborted).toBe(true);
});
