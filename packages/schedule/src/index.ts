export { PAUSED_FILE, REQUESTED_FILE } from './directory.ts';
export { tryWithLock } from './lock.ts';
export { Scheduler, type SchedulerOptions } from './scheduler.ts';
export type { Run } from './state.ts';
export {
  type ScheduleProblem,
  type ScheduleStatus,
  scheduleProblems,
  scheduleStatus,
  timeText,
} from './status.ts';
export { cronProblem, MANUAL, parseCron, parseTimezone, type Times } from './times.ts';
