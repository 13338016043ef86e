/** For Rollcall's own packages. These names may change in any version. */

export { SCHEDULE_DIRECTORY } from '@rollcall/backend';
export type { ContainerFiles, FileChanges, FileCopy } from './engine/container-files.ts';
export { findRuntimeSource, RUNTIME_SOURCE } from './engine/runtime-source.ts';
export { otherChange } from './execute/change.ts';
export { ensureHelper, portHolder, removeHelpers } from './execute/helpers.ts';
export { readRestoreTests, recordRestores } from './features/backups/records.ts';
export { dataAccess, exportData } from './features/backups/transfer.ts';
export { gatewayProblems } from './features/gateway/problems.ts';
export { missingProblems, rejectMissingService } from './features/outcome/down-services.ts';
export { derivePreviewName } from './features/previews/name.ts';
export { isRecoveryUnfinished } from './features/recovery/recovery.ts';
export { mayMigrate, rehearse } from './features/rehearsal/rehearse.ts';
export { type RehearsalReport, rehearsalRisks, type Verdict } from './features/rehearsal/report.ts';
export { removeAbandonedRehearsals } from './features/rehearsal/sandbox.ts';
export { requireWorkload } from './features/restore/desired.ts';
export { fileTarget } from './features/restore/from-file.ts';
export { readAppHistory, statsMounts } from './features/stats/history.ts';
export { readUsage, type Usage } from './features/stats/usage.ts';
export { printablePath } from './features/unmounted/keep-copy.ts';
export { findKeptContainer, type KeptFiles, readKeptFiles } from './features/unmounted/retrieve.ts';
export { withoutRuntime } from './model/container.ts';
export { DATA_STORE, DATABASE_TARGET, imagesNamed, SQL_SERVER } from './model/data-stores.ts';
export { isKept, KEPT_LIMIT_TEXT, type KeptContainer } from './model/kept-containers.ts';
export {
  APP_DIRECTORY,
  LOG_DIRECTORY,
  RUN_DIRECTORY,
  RUNTIME_MOUNTS,
  RUNTIME_VOLUME_PREFIX,
  statsVolume,
} from './model/mounts.ts';
export { BUSYBOX } from './model/own-images.ts';
export { PIN_IMAGE_LABEL } from './model/pins.ts';
export { publicHttpPort } from './model/service-names.ts';
export { timedAppLines } from './state/app-lines.ts';
export { readKeptContainers, readRemovable } from './state/kept-containers.ts';
export { isSelected } from './state/log-query.ts';
export { readWithMarkers } from './state/markers.ts';
export { plainMemoryProblems } from './state/out-of-memory.ts';
export type { RestoreTest } from './state/overview/overview.ts';
export { readRestarts, withRestarts } from './state/overview/restarts.ts';
export { plainExcerpt } from './verify/readiness/log-excerpt.ts';
export { readyTimeoutFor } from './verify/readiness/timeouts.ts';
export { probeTarget } from './verify/responses/probe.ts';
