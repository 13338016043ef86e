import { type ConfigOf, integer, parsed } from '@rollcall/handler';
import { cronProblem, parseCron, parseTimezone } from '@rollcall/schedule';

/** The nodes of a job share a volume here. In the runtime, any user can write to it, and a new volume inherits that. */
export const SCHEDULE_DIRECTORY = '/opt/rollcall/schedule';
/** A run may write the cause of its failure here, for the job's status. It is in memory, because the disk may be full. */
export const FAILURE_FILE = '/dev/shm/rollcall-failure';

export const jobVariables = {
  // It has no `plain` pattern, so /init does not start the app. An earlier runtime rejects it, and runs nothing.
  schedule: parsed<string | undefined>({
    name: 'ROLLCALL_SCHEDULE',
    about: 'Runs the app at these times, instead of keeping it running',
    fallback: undefined,
    allowed: 'a cron expression, or manual',
    parse: parseCron,
    why: cronProblem,
  }),
  scheduleTimezone: parsed<string>({
    name: 'ROLLCALL_SCHEDULE_TIMEZONE',
    about: 'Time zone of the schedule',
    fallback: 'UTC',
    allowed: 'UTC or an IANA time zone, such as Europe/Zurich',
    parse: parseTimezone,
  }),
  scheduleTimeoutSeconds: integer({
    name: 'ROLLCALL_SCHEDULE_TIMEOUT_SECONDS',
    about: 'How long a run may take before it gets its stop signal',
    fallback: 3_600,
    min: 1,
    max: 86_400,
  }),
};

export type JobConfig = ConfigOf<typeof jobVariables>;
