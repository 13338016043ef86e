export { type BackendType, backendRole } from './backend-role.ts';
export type { CheckResult, Probe } from './check.ts';
export type { JobStatus } from './job.ts';
export { FAILURE_FILE, jobVariables, SCHEDULE_DIRECTORY } from './job-variables.ts';
export type { BackendStatus } from './status.ts';
export { backendVariables, NO_PORT, type StatusRange } from './variables.ts';
export type { WorkerStatus } from './worker.ts';
