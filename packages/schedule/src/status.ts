import * as v from 'valibot';
import { type Run, runSchema, time } from './state.ts';

/** This allows for a busy host, and for a reader with another clock. */
const OVERDUE_AFTER_MS = 300_000;

/** Parses a status that another process has published. Times are in ms since the epoch. */
export const scheduleStatus = v.object({
  cron: v.string(),
  timezone: v.string(),
  isPaused: v.boolean(),
  /** A requested run has not started yet. */
  isRequested: v.boolean(),
  /** Absent if the schedule is paused or manual. */
  nextAt: v.exactOptional(time),
  /** Newest first. */
  runs: v.array(runSchema),
  /** When the last successful run ended. */
  succeededAt: v.exactOptional(time),
  /** Why the directory is unusable, in which case nothing runs. */
  error: v.exactOptional(v.string()),
});

export type ScheduleStatus = v.InferOutput<typeof scheduleStatus>;

export interface ScheduleProblem {
  readonly kind: 'failed' | 'overdue';
  /** Follows the task's name and a colon. */
  readonly text: string;
}

/**
 * The reader judges a status, because a scheduler that hangs cannot report it. A failure lasts until a run succeeds.
 *
 * @param succeededAt when the task last succeeded outside its scheduler, which also resolves an earlier failure
 */
export function scheduleProblems(
  { runs, nextAt }: Pick<ScheduleStatus, 'runs' | 'nextAt'>,
  now: number,
  succeededAt = 0,
): ScheduleProblem[] {
  const problems: ScheduleProblem[] = [];
  const ended = runs.find(({ outcome }) => outcome !== 'running');
  if (ended && ended.outcome !== 'succeeded' && ended.startedAt >= succeededAt)
    problems.push({ kind: 'failed', text: failureText(ended) });
  const [last] = runs;
  const isLate = (at: number) => now > Math.max(at, last?.endedAt ?? 0) + OVERDUE_AFTER_MS;
  const [verb, at] = last?.outcome === 'running' ? ['stopped', last.deadline] : ['started', nextAt];
  if (at !== undefined && isLate(at))
    problems.push({ kind: 'overdue', text: `it is overdue: a run should have ${verb} at ${timeText(at)}` });
  return problems;
}

function failureText({ startedAt, outcome, reason }: Run): string {
  const what = outcome === 'interrupted' ? 'was interrupted' : outcome;
  return `its run of ${timeText(startedAt)} ${what}${reason ? ` (${reason})` : ''}`;
}

/** Formats a time as `2026-03-29 06:00:00 UTC`. */
export function timeText(at: number): string {
  return `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
