/** The keys that make a service a scheduled job. */

import { type Environment, jobVariables, NO_PORT, scheduleVariables } from '@rollcall/deploy';
import { cronProblem } from '@rollcall/schedule';
import type * as v from 'valibot';
import { parseDuration, scalar } from './values.ts';

const { schedule, scheduleTimezone, scheduleTimeoutSeconds } = jobVariables;

export const scheduleKeys = {
  schedule: scalar((text) => `is not a cron expression: ${cronProblem(text)}`, schedule.parse),
  timezone: scalar(`must be ${scheduleTimezone.allowed}`, scheduleTimezone.parse),
  /** In seconds. */
  timeout: scalar('must be a duration from 1s to 24h, such as 30m', (text) => {
    const ms = parseDuration(text.toLowerCase().replace(/\s/g, ''));
    return ms === undefined ? undefined : scheduleTimeoutSeconds.parse(String(ms / 1000));
  }),
};

type ScheduleKeys = {
  readonly [Key in keyof typeof scheduleKeys]?: v.InferOutput<(typeof scheduleKeys)[Key]> | undefined;
};

/** Returns the variables of a job's node; none for another service. */
export function jobEnvironment(
  { schedule: cron, timezone, timeout }: ScheduleKeys,
  graceMs: number | undefined,
): Environment {
  if (cron === undefined) return {};
  const graceSeconds = graceMs === undefined ? undefined : Math.ceil(graceMs / 1000);
  return {
    ...scheduleVariables({ cron, timezone, timeoutSeconds: timeout, graceSeconds }),
    ROLLCALL_PORT: NO_PORT,
  };
}
