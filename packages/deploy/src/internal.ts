/** For Rollcall's own packages. These names may change in any version. */

export { readRestoreTests, recordRestores } from './backups/records.ts';
export { readWithMarkers } from './cluster/markers.ts';
export type { RestoreTest } from './cluster/overview/overview.ts';
export type { ContainerFiles, FileChanges, FileCopy } from './engine/container-files.ts';
export { readyTimeoutFor } from './readiness/timeouts.ts';
