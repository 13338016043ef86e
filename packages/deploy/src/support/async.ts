/** Everything that waits does so through a clock, which the simulator replaces. */
import { setTimeout } from 'node:timers/promises';

export interface Clock {
  /** In ms since an arbitrary moment. It never goes back. */
  readonly now: () => number;
  /** Rejects when the signal aborts. */
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
}

export const systemClock: Clock = {
  now: () => performance.now(),
  sleep: (ms, signal) => setTimeout(ms, undefined, signal && { signal }),
};

/** What a wait needs from its command. */
export interface Waiting {
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
}

interface Pace {
  /** The pause between checks. A function gets the duration of the last check. */
  readonly everyMs: number | ((checkMs: number) => number);
}

type Check<T> = () => Promise<T | undefined | false>;

/**
 * Repeats a check until it returns something other than undefined or false. It checks at least once.
 *
 * @returns that result; undefined on timeout
 */
export function poll<T>(
  waiting: Waiting,
  pace: Pace & { readonly timeoutMs: number },
  check: Check<T>,
): Promise<T | undefined>;
export function poll<T>(waiting: Waiting, pace: Pace, check: Check<T>): Promise<T>;
export async function poll<T>(
  { clock, signal }: Waiting,
  { everyMs, timeoutMs = Number.POSITIVE_INFINITY }: Pace & { readonly timeoutMs?: number },
  check: Check<T>,
): Promise<T | undefined> {
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    const startedAt = clock.now();
    const result = await check();
    if (result !== undefined && result !== false) return result;
    if (clock.now() >= deadline) return undefined;
    await clock.sleep(typeof everyMs === 'number' ? everyMs : everyMs(clock.now() - startedAt), signal);
  }
}

/** Returns undefined if the work takes too long. The work itself continues. */
export async function within<T>(clock: Clock, timeoutMs: number, work: Promise<T>): Promise<T | undefined> {
  const settled = new AbortController();
  try {
    return await Promise.race([work, clock.sleep(timeoutMs, settled.signal).then(() => undefined)]);
  } finally {
    settled.abort('settled');
  }
}

/** Runs an action on all items at once, and waits for each even when one fails. */
export async function all<T, R>(items: readonly T[], act: (item: T) => Promise<R>): Promise<R[]> {
  const results = await Promise.allSettled(items.map(act));
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
