/** The keys that make a service a scheduled job. */

import { type Environment, jobVariables, NO_PORT, scheduleVariables } from '@rollcall/deploy';
import { cronProblem } from '@rollcall/schedule';
import type * as v from 'valibot';
import type { App } from './app.ts';
import type { Problem } from './problems.ts';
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

/** cron takes a day field that starts with a star for unrestricted, and then requires both fields to match. */
export function ambiguousSchedules({ cluster, services }: App): Problem[] {
  const schedules = [
    { at: ['x-rollcall', 'backup'], cron: cluster.backup?.schedule },
    ...services.map(({ service, spec }) => ({
      at: ['services', service, 'x-rollcall'],
      cron: spec.env[schedule.name],
    })),
  ];
  return schedules.flatMap(({ at, cron = '' }) => {
    const [day = '*', , weekday = '*'] = cron.split(' ').slice(-3);
    const fields = [day, weekday];
    if (fields.some((each) => /^([*?]$|\+)/.test(each)) || !fields.some((each) => each.startsWith('*')))
      return [];
    const reason = `runs when either the day (${day}) or the weekday (${weekday}) matches, whereas cron requires both. For that, write the weekday as +${weekday}`;
    return [{ path: [...at, 'schedule'], reason }];
  });
}
