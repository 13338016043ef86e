/** For Rollcall's own packages. These names may change in any version. */

export { type DataConfig, GUARD_PORT, REHEARSAL_DIRECTORY } from './config.ts';
export { type BackupRecord, LOCK_NOTICE, parseRecord, READY_NOTICE, RECORD_FILE } from './results.ts';
