import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MemoryMonitor } from './memory-monitor.ts';

const lastAt = '2026-01-31T12:00:00.000Z';

beforeEach(() => void vi.useFakeTimers({ now: Date.parse(lastAt) }));
afterEach(() => void vi.useRealTimers());

it('logs each kill once, also across a restart of the handler', () => {
  let kills = 1;
  const [error, onKill] = [vi.fn(), vi.fn()];
  new MemoryMonitor(() => ({ kills }), { error }, { kills, lastAt }).watch(onKill);
  vi.advanceTimersByTime(60_000);
  expect(error).not.toHaveBeenCalled();
  kills = 2;
  vi.advanceTimersByTime(60_000);
  expect(onKill).toHaveBeenCalledOnce();
  expect(error.mock.calls).toEqual([
    [
      { kills },
      'it ran out of memory (no limit): the kernel killed 2 processes, the last at 2026-01-31T12:01:05Z',
    ],
  ]);
});

it('explains a problem with a kill only while that is recent', () => {
  const monitor = new MemoryMonitor(() => undefined, { error: vi.fn() }, { kills: 1, lastAt });
  expect(monitor.explain(undefined)).toBeUndefined();
  expect(monitor.explain('not ready')).toMatch(/^not ready; it ran out of memory/);
  vi.advanceTimersByTime(3_600_000);
  expect(monitor.explain('not ready')).toBe('not ready');
});
