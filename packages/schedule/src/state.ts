/** What the schedulers of one task remember, and what follows from it. Times are in ms since the epoch. */
import * as v from 'valibot';
import { nextTime, type Times } from './times.ts';

const KEPT_RUNS = 20;
/** After a reboot, the services that a task needs are still starting. */
const CATCH_UP_DELAY_MS = 30_000;
/** A clock that goes back further was wrong before, so waiting for it to return would stop the schedule. */
const CLOCK_CORRECTION_MS = 3 * 3_600_000;

export const time = v.pipe(v.number(), v.minValue(0), v.maxValue(Date.UTC(9999)));

export const runSchema = v.object({
  number: v.number(),
  isRequested: v.boolean(),
  /** Absent if the run was only requested. */
  scheduledAt: v.exactOptional(time),
  startedAt: time,
  /** When it times out. */
  deadline: time,
  /** Absent while it runs, and if its scheduler died. */
  endedAt: v.exactOptional(time),
  outcome: v.picklist(['running', 'succeeded', 'failed', 'timed out', 'interrupted']),
  /** Why it failed. */
  reason: v.exactOptional(v.string()),
});

export const stateSchema = v.object({
  cron: v.string(),
  timezone: v.string(),
  /** No scheduled time up to this one starts another run. */
  handledUntil: time,
  /** Newest first. */
  runs: v.array(runSchema),
  /** When the last successful run ended, even if it has left `runs`. */
  succeededAt: v.exactOptional(time),
});

export type Run = v.InferOutput<typeof runSchema>;
export type State = v.InferOutput<typeof stateSchema>;

/**
 * Returns the state as it applies to a scheduler. A new or changed schedule has missed nothing.
 *
 * @param since when the scheduler started
 */
export function adopted(
  stored: State | undefined,
  { cron, timezone }: Times,
  since: number,
  now: number,
): State {
  const { handledUntil = 0, runs = [] } = stored ?? {};
  const isSame = stored?.cron === cron && stored.timezone === timezone;
  const until = isSame ? handledUntil : Math.max(handledUntil, since);
  return { ...stored, cron, timezone, handledUntil: isAhead(until, now) ? now : until, runs };
}

export function isAhead(handledUntil: number, now: number): boolean {
  return handledUntil > now + CLOCK_CORRECTION_MS;
}

export interface Due {
  /** The first scheduled time that has not been handled. One run stands for all that have passed. */
  readonly scheduledAt: number;
  readonly startsAt: number;
}

/** @param since when the scheduler started */
export function nextDue(state: State, since: number): Due | undefined {
  const scheduledAt = nextTime(state, state.handledUntil);
  if (scheduledAt === undefined) return undefined;
  if (scheduledAt > since) return { scheduledAt, startsAt: scheduledAt };
  return { scheduledAt, startsAt: Math.min(since + CATCH_UP_DELAY_MS, nextTime(state, since) ?? since) };
}

/** Adds a run, or replaces the newest by its result. */
export function withRun(state: State, run: Run): State {
  const others = state.runs.filter(({ number }) => number !== run.number);
  const runs = [run, ...others];
  const succeededAt = runs.find(({ outcome }) => outcome === 'succeeded')?.endedAt;
  return { ...state, runs: runs.slice(0, KEPT_RUNS), ...(succeededAt !== undefined && { succeededAt }) };
}
