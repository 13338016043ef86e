import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { BlockageWatch } from './blockage-watch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function afterIgnoredCheck({ hasOwn = true, hasSubscribers = true }) {
  const report = vi.fn();
  const unread = async () => ({ hasOwn, ports: [40_000] });
  const watch = new BlockageWatch({ check: 'http', heartbeats: { hasSubscribers, report }, unread });
  watch.checkBegan();
  await vi.advanceTimersByTimeAsync(5_000);
  return { watch, report };
}

it('reports an unread check until the app reacts', async () => {
  const { watch, report } = await afterIgnoredCheck({});
  expect(report).toHaveBeenLastCalledWith({ check: 'http', unread: [40_000] });
  watch.clear();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(report).toHaveBeenLastCalledWith(undefined);
});

it.each([{ hasOwn: false }, { hasSubscribers: false }])('reports nothing with %j', async (situation) => {
  const { report } = await afterIgnoredCheck(situation);
  expect(report).not.toHaveBeenCalledWith(expect.anything());
});
