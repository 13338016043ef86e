/** Services whose nodes run their command at cron times. See docs/internals/jobs.md. */
import { createHash } from 'node:crypto';
import { jobVariables, SCHEDULE_DIRECTORY } from '@rollcall/backend';
import { settings } from '@rollcall/handler';
import type { DesiredContainer, Environment, Spec } from './container.ts';
import { DEFAULT_SERVICE } from './service-variables.ts';

export { jobVariables };

export function hasSchedule(spec: Partial<Pick<Spec, 'env'>> | undefined): boolean {
  return Boolean(spec?.env?.[jobVariables.schedule.name]);
}

/** The volume with a job's lock and runs, in `docker run` syntax. The hash is needed because both names may have dots. */
export function scheduleMounts(cluster: string, { role, spec, oneOff }: DesiredContainer): string[] {
  if (role !== 'backend' || oneOff || !hasSchedule(spec)) return [];
  const { service = DEFAULT_SERVICE } = spec;
  const hash = createHash('sha256').update(service).digest('hex').slice(0, 6);
  return [`rollcall.schedule.${cluster}.${service}.${hash}:${SCHEDULE_DIRECTORY}`];
}

export interface JobSettings {
  readonly cron: string;
  readonly timezone?: string | undefined;
  readonly timeoutSeconds?: number | undefined;
  /** The time between the stop signal and the kill. */
  readonly graceSeconds?: number | undefined;
}

/** The variables of a job's nodes. A drain lasts as long as a run may, so that a deploy never cuts one short. */
export function scheduleVariables({
  cron,
  timezone,
  timeoutSeconds,
  graceSeconds,
}: JobSettings): Environment {
  const { schedule, scheduleTimezone, scheduleTimeoutSeconds } = jobVariables;
  const timeout = String(timeoutSeconds ?? scheduleTimeoutSeconds.fallback);
  return {
    [schedule.name]: cron,
    [scheduleTimezone.name]: timezone ?? scheduleTimezone.fallback,
    [scheduleTimeoutSeconds.name]: timeout,
    [settings.drainSeconds.name]: timeout,
    ...(graceSeconds !== undefined && { [settings.stopSeconds.name]: String(Math.max(1, graceSeconds)) }),
  };
}
