import type { CheckResult } from './check.ts';

/** Whether the app can serve requests, according to its health checks. */
export interface Readiness {
  readonly ready: boolean;
  /** When `ready` last changed, in ms since the epoch. */
  readonly since: number;
  /** The number of consecutive failed checks. */
  readonly failures: number;
  /** Why the last check failed; absent when it passed. */
  readonly lastProblem?: string;
}

/** The check interval for a ready app. If its s6 service exits, it is checked immediately. */
const WHILE_READY_MS = 2_000;
/** With this interval, a blocked app is reported within 2.5 s. */
const WHILE_WATCHED_MS = 1_000;
/** The interval on a busy machine, which may run many nodes. */
const WHILE_READY_AND_BUSY_MS = 10_000;
/** A short pause, as the second failure in a row takes the app out of rotation. */
const AFTER_FAILURE_MS = 100;
const FAILURES_TO_LEAVE = 2;

/** The shortest check interval for a starting app. */
const MIN_STARTING_MS = 25;
/** The interval grows as this fraction of the time for which the app has not been ready. */
const SHARE_OF_TIME_WAITED = 0.005;
/** The longest check interval for a starting app. */
const MAX_STARTING_MS = 250;

/**
 * A node is unhealthy until its first check has finished, because Swarm stops the old task as soon as the new
 * one is healthy.
 */
export const NOT_CHECKED = 'the app is not ready: its first check has not finished';

export function notReadyYet(now: number): Readiness {
  return { ready: false, since: now, failures: 0 };
}

/** One passed check makes an app ready. It stays ready until two fail in a row, or one fails conclusively. */
export function afterCheck(before: Readiness, result: CheckResult, now: number): Readiness {
  if (result.passed) {
    return { ready: true, since: before.ready ? before.since : now, failures: 0 };
  }
  const failures = before.failures + 1;
  const ready = before.ready && !result.refused && failures < FAILURES_TO_LEAVE;
  const since = ready === before.ready ? before.since : now;
  return { ready, since, failures, lastProblem: result.problem };
}

interface Circumstances {
  readonly now: number;
  readonly isMachineBusy: boolean;
  readonly isWatched?: boolean | undefined;
}

/** How long to wait before the next check, in ms. */
export function nextCheckMs(
  { ready, since, failures }: Readiness,
  { now, isMachineBusy, isWatched }: Circumstances,
): number {
  if (ready && failures > 0) return AFTER_FAILURE_MS;
  if (ready && isMachineBusy) return WHILE_READY_AND_BUSY_MS;
  if (ready) return isWatched ? WHILE_WATCHED_MS : WHILE_READY_MS;
  const share = Math.round((now - since) * SHARE_OF_TIME_WAITED);
  return Math.min(MAX_STARTING_MS, Math.max(MIN_STARTING_MS, share));
}
