export { readConfig, readValue } from './config.ts';
export { CONTROL_PORT, type ControlEvent, type ControlRequest, controlMessage } from './control.ts';
export { EXIT_BAD_CONFIGURATION, HandlerError, type HandlerErrorCode } from './errors.ts';
export { getJson, http } from './http.ts';
export { isMachineBusy } from './machine.ts';
export { type OutOfMemory, outOfMemorySchema, outOfMemoryText } from './out-of-memory.ts';
export { HEALTHY_FILE, LIVE_SCANDIR, RUN, STATUS_FILE } from './paths.ts';
export { type Disk, MONITOR_PORT, type NodeReport, readDisk, reportQuery } from './report.ts';
export {
  type BackendAnnouncement,
  type Before,
  type Context,
  type DrainBudget,
  defineHandler,
  type NodeIdentity,
  type Role,
  type RunningRole,
} from './role.ts';
export { drainingStop, nodeServices, servicesOf } from './services.ts';
export { settings } from './settings.ts';
export type { MemberStatusLine, NodeStatus, Phase } from './status.ts';
export { steadyNow } from './steady-now.ts';
export {
  busyShare,
  HOST_USAGE_FILES,
  type HostUsage,
  hostUsage,
  type NodeUsage,
  usageQuery,
} from './usage.ts';
export {
  type ConfigOf,
  integer,
  joinVariables,
  oneOf,
  parsed,
  type Variable,
  type Variables,
} from './variable.ts';
