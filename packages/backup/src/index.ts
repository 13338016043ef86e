export {
  type BackupConfig,
  CONFIG_FILE,
  FILES_DIRECTORY,
  isDump,
  type Keep,
  REPOSITORY_DIRECTORY,
  type RepositoryConfig,
  type Source,
  STATE_DIRECTORY,
} from './config.ts';
export { BACKUP_ERRORS, type BackupErrorCode } from './errors.ts';
export {
  type Outcome,
  parseOutcome,
  type Reason,
  type Result,
  type Snapshot,
  type Subcommand,
} from './results.ts';
export { type SwapReport, type SwapRequest, swapReport } from './swap/protocol.ts';
