/** For Rollcall's own packages. These names may change in any version. */

export { type BackupRecord, LOCK_NOTICE, parseRecord, RECORD_FILE } from './results.ts';
