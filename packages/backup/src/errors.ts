/** Each code's cause is a fixed text, so it can appear in a status or a notification without exposing a secret. */
export const BACKUP_ERRORS = {
  BAD_CONFIG: 'the backup settings are invalid',
  WRONG_PASSWORD: 'the password does not open the repository',
  KEY_MISMATCH: 'a key in the repository does not match its config file',
  UNREACHABLE: 'the repository is unreachable',
  ACCESS_DENIED: 'the repository denies access',
  UNTRUSTED: "the repository's certificate or host key is not trusted",
  NO_REPOSITORY: 'the repository does not exist',
  LOCKED: 'the repository is locked',
  NO_SPACE: 'a disk is full',
  LOW_SPACE: 'the server has too little free disk space',
  LOW_MEMORY: 'the server has too little free memory',
  NO_SNAPSHOT: 'the snapshot does not exist',
  DUMP_FAILED: 'the dump failed',
  INCOMPLETE: 'some files could not be read',
  LOAD_FAILED: 'the snapshot could not be loaded',
  DATA_LOST: 'the dump was loaded without an error, but most of its data is missing',
  NOT_COMPARED: 'the restored data could not be dumped for a comparison with the snapshot',
  BAD_FILE: 'the file cannot be used',
  FOREIGN_HISTORY: 'the latest snapshot is from another server, or of data that this server no longer has',
  BECAME_EMPTY: 'the service has become empty since its latest snapshot',
  BECAME_DAMAGED: 'an SQLite database has become damaged since its latest snapshot',
  RETENTION_FAILED: 'the snapshot was saved, but old ones could not be removed',
  DAMAGED: 'the repository has missing or damaged data',
  TEST_FAILED: 'the snapshot was saved, but its restore test failed',
  TEST_LOW_SPACE: 'the snapshot was saved, but the disk has no room for its restore test',
  INTERRUPTED: 'it was stopped',
  FAILED: 'an unexpected error occurred',
} as const;

export type BackupErrorCode = keyof typeof BACKUP_ERRORS;

/** These last until a restore test passes. */
export const RECORDED_ERRORS: readonly BackupErrorCode[] = ['DAMAGED', 'TEST_FAILED', 'TEST_LOW_SPACE'];

export class BackupError extends Error {
  readonly code: BackupErrorCode;
  readonly detail: string | undefined;

  /** @param detail such as a program's output */
  constructor(code: BackupErrorCode, detail?: string) {
    super(detail ? `${BACKUP_ERRORS[code]}: ${detail}` : BACKUP_ERRORS[code]);
    this.name = 'BackupError';
    this.code = code;
    this.detail = detail;
  }
}

export function hasCode(error: unknown, code: BackupErrorCode): boolean {
  return error instanceof BackupError && error.code === code;
}
