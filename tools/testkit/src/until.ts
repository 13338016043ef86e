import { inspect } from 'node:util';
import { TestkitError } from './errors.ts';

export interface UntilOptions<T> {
  /** The timeout. Default: 240,000, because a busy machine may need that long for a few containers. */
  readonly limitMs?: number;
  /** Pause between two calls of the probe, in ms. Default: three times the probe's duration, from 50 to 300. */
  readonly everyMs?: number;
  /** Whether the condition holds. Default: when the value is neither undefined, null nor false. */
  readonly accept?: (value: T) => boolean;
}

type Result<T> = { readonly value: T } | { readonly error: unknown } | 'none' | 'hangs';

/**
 * Polls a condition and returns its value as soon as it holds.
 *
 * A probe that throws is called again, so it may contain assertions.
 *
 * @param what the condition, to be read after "Waited 60 s for: "
 * @throws TestkitError `NOT_FULFILLED`, with the condition and the last value or error
 */
export async function until<T>(
  what: string,
  probe: () => T | Promise<T>,
  options: UntilOptions<T> = {},
): Promise<NonNullable<T>> {
  const { limitMs = 240_000, everyMs, accept = isThere } = options;
  const deadline = performance.now() + limitMs;
  let seen: Result<T> = 'none';
  for (;;) {
    const startedAt = performance.now();
    const result = await probeOnce(probe, deadline - startedAt);
    // The previous result is more informative than a hung probe.
    if (result !== 'hangs' || seen === 'none') seen = result;
    if (isValue(result) && accept(result.value)) return result.value as NonNullable<T>;
    const pauseMs = everyMs ?? pauseAfter(performance.now() - startedAt);
    if (performance.now() + pauseMs >= deadline) throw notFulfilled(what, limitMs, seen);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/**
 * A probe that runs `docker exec` costs about as much CPU time as it takes. Without a longer pause, each waiting test
 * would take most of a core from the containers that it waits for.
 */
export function pauseAfter(probeMs: number): number {
  return Math.min(Math.max(3 * probeMs, 50), 300);
}

const isThere = (value: unknown) => value !== undefined && value !== null && value !== false;
const isValue = <T>(result: Result<T>): result is { value: T } =>
  typeof result === 'object' && 'value' in result;

async function probeOnce<T>(probe: () => T | Promise<T>, limitMs: number): Promise<Result<T>> {
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<'hangs'>((resolve) => {
    timer = setTimeout(resolve, limitMs, 'hangs');
  });
  const result = (async (): Promise<Result<T>> => {
    try {
      return { value: await probe() };
    } catch (error) {
      return { error };
    }
  })();
  try {
    return await Promise.race([result, limit]);
  } finally {
    clearTimeout(timer);
  }
}

function notFulfilled(what: string, limitMs: number, seen: Result<unknown>): TestkitError {
  const waited = `Waited ${limitMs / 1000} s for: ${what}.`;
  if (typeof seen === 'string')
    return new TestkitError('NOT_FULFILLED', `${waited} The probe never returned.`);
  if ('value' in seen) {
    const value = typeof seen.value === 'string' ? seen.value : inspect(seen.value, { depth: 6 });
    return new TestkitError('NOT_FULFILLED', `${waited} Last seen: ${value}`);
  }
  const message = seen.error instanceof Error ? seen.error.message : String(seen.error);
  return new TestkitError('NOT_FULFILLED', `${waited} Last seen: ${message}`, { cause: seen.error });
}
