import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { msLeft, type Pause, pauseOf, ServiceMonitor } from './service-monitor.ts';
import type { ServiceStatus } from './status.ts';
import type { Supervisor } from './supervisor.ts';

const log = { info: () => undefined, error: vi.fn() };
const steady: ServiceStatus = { name: 'steady', up: true, ready: true, held: false, since: 0 };

// A fake supervisor fails or misses events here, which s6 cannot be made to do. Other tests use the real one.
let statuses: () => Promise<ServiceStatus[]>;
const up = vi.fn(async () => undefined);
const supervisor = {
  statuses: () => statuses(),
  backoffSeconds: async () => 3,
  watch: () => () => undefined,
  up,
} as unknown as Supervisor;

beforeEach(() => vi.useFakeTimers({ now: 100_000 }));
afterEach(() => vi.useRealTimers());

it('tries again when the status of the services cannot be read', async () => {
  const seen: (readonly ServiceStatus[])[] = [];
  const monitor = new ServiceMonitor(supervisor, log);
  statuses = () => Promise.reject(new Error('s6 is gone'));
  monitor.watch((now) => seen.push(now));
  await vi.advanceTimersByTimeAsync(0);
  expect(log.error).toHaveBeenCalledOnce();
  statuses = () => Promise.resolve([steady]);
  await vi.advanceTimersByTimeAsync(1000);
  expect(seen).toEqual([[steady]]);
  monitor.close();
});

it('restarts a service when its backoff is over, also without an event', async () => {
  const monitor = new ServiceMonitor(supervisor, log);
  statuses = async () => [{ ...steady, up: false, held: true, since: 99_000 }];
  monitor.watch(() => undefined);
  await vi.advanceTimersByTimeAsync(1999);
  expect(up).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(up).toHaveBeenCalledExactlyOnceWith('steady');
  monitor.close();
});

it('reports a status only when it changes', async () => {
  const seen = vi.fn();
  const monitor = new ServiceMonitor(supervisor, log);
  statuses = async () => [{ ...steady }];
  monitor.watch(seen);
  await vi.advanceTimersByTimeAsync(120_000);
  expect(seen).toHaveBeenCalledOnce();
  monitor.close();
});

it('does nothing after it was closed', async () => {
  up.mockClear();
  const monitor = new ServiceMonitor(supervisor, log);
  statuses = async () => [{ ...steady, up: false, held: true, since: 0 }];
  monitor.watch(() => undefined);
  monitor.close();
  await vi.advanceTimersByTimeAsync(120_000);
  expect(up).not.toHaveBeenCalled();
});

describe('the backoff of a service', () => {
  const FIRST_MS = 1000;

  /** The pauses of a service that runs for so long after each of them. */
  function durations(count: number, ranMs: (pause: Pause) => number): number[] {
    let since = 0;
    let before: Pause | undefined;
    return Array.from({ length: count }, () => {
      const pause = pauseOf({ since }, before, FIRST_MS);
      const endedAt = since + pause.durationMs;
      since = endedAt + ranMs(pause);
      before = { ...pause, endedAt };
      return pause.durationMs;
    });
  }

  it('doubles up to eight times while the service keeps dying soon', () => {
    expect(durations(6, () => 10)).toEqual([1000, 2000, 4000, 8000, 8000, 8000]);
  });

  it('begins anew once the service has run for long', () => {
    expect(durations(3, (pause) => 2 * pause.durationMs)).toEqual([1000, 1000, 1000]);
  });

  it('stays the same however often the status is read', () => {
    const pause = pauseOf({ since: 5 }, undefined, FIRST_MS);
    expect(pauseOf({ since: 5 }, pause, FIRST_MS)).toBe(pause);
  });

  it('times out, or stops when the clock is set back', () => {
    const pause = { startedAt: 5000, durationMs: 1000 };
    expect([5000, 5400, 6000, 9000, 4999].map((now) => msLeft(pause, now))).toEqual([1000, 600, 0, 0, 0]);
  });
});
