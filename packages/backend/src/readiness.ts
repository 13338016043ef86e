import type { CheckResult } from './check.ts';

/** Whether the app can take requests, by its checks. */
export interface Readiness {
  readonly ready: boolean;
  /** Since when, in ms since the epoch. */
  readonly since: number;
  /** Failed checks since the last that passed. */
  readonly failures: number;
  /** Why the last check failed; absent when it passed. */
  readonly lastProblem?: string;
}

/** Between checks of a ready app. When it is a service of the node and ends, it is checked at once. */
const WHILE_READY_MS = 2_000;
/** On a busy machine, which may have many nodes. */
const WHILE_READY_AND_BUSY_MS = 10_000;
/** A short pause, as the second failure in a row takes the app out of rotation. */
const AFTER_FAILURE_MS = 100;
const FAILURES_TO_LEAVE = 2;

/** An app that starts is checked this often at first ... */
const MIN_STARTING_MS = 25;
/** ... less often the longer it takes, ... */
const SHARE_OF_TIME_WAITED = 0.005;
/** ... and at least this often. */
const MAX_STARTING_MS = 250;

/** A node's problem until its first check has ended. Swarm stops a task's predecessor as soon as there is none. */
export const NOT_CHECKED = 'the app is not ready: its first check has not finished';

export function notReadyYet(now: number): Readiness {
  return { ready: false, since: now, failures: 0 };
}

/** An app is ready with the first check that passes, until two fail in a row or nothing listens. */
export function afterCheck(before: Readiness, result: CheckResult, now: number): Readiness {
  if (result.passed) {
    return { ready: true, since: before.ready ? before.since : now, failures: 0 };
  }
  const failures = before.failures + 1;
  const ready = before.ready && !result.refused && failures < FAILURES_TO_LEAVE;
  const since = ready === before.ready ? before.since : now;
  return { ready, since, failures, lastProblem: result.problem };
}

/** How long to wait before the next check, in ms. */
export function nextCheckMs(
  { ready, since, failures }: Readiness,
  { now, isMachineBusy }: { readonly now: number; readonly isMachineBusy: boolean },
): number {
  if (ready && failures > 0) return AFTER_FAILURE_MS;
  if (ready) return isMachineBusy ? WHILE_READY_AND_BUSY_MS : WHILE_READY_MS;
  const share = Math.round((now - since) * SHARE_OF_TIME_WAITED);
  return Math.min(MAX_STARTING_MS, Math.max(MIN_STARTING_MS, share));
}
