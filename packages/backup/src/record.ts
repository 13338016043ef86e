import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import { type BackupRecord, parseRecord, RECORD_FILE } from './results.ts';

export async function readRecord(): Promise<BackupRecord> {
  return parseRecord(await readIfPresent(RECORD_FILE));
}

/** A full disk must not fail a backup to a remote repository. The next restore test is then due sooner. */
export async function updateRecord(changes: BackupRecord): Promise<void> {
  const text = JSON.stringify({ ...(await readRecord()), ...changes });
  await writeIfChanged(RECORD_FILE, `${text}\n`).catch((error: Error) => {
    if (!/ENOSPC|EDQUOT/.test(error.message)) throw error;
  });
}
