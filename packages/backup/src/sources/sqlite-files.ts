/** Finds SQLite databases among files, and examines them without changing them. */
import type { Stats } from 'node:fs';
import { lstat, open } from 'node:fs/promises';
import { relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BackupError } from '../errors.ts';
import { lines, type ProgramOptions } from '../program.ts';
import { filesIn, ignoreMissing } from './files.ts';

const HEADER = Buffer.from('SQLite format 3\0');
export const DAMAGED = /malformed|not a database|unsupported file format/;
export const SQLITE_SUFFIXES = ['', '-wal', '-shm', '-journal'];
export const SQLITE = ['sqlite3', '-batch', '-bail', '-init', '/dev/null'];

/** Returns undefined if the file is not a database. Names are no guide: they range from `db.sqlite3` to `data`. */
export async function databaseStats(path: string): Promise<Stats | undefined> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(HEADER.length), 0, HEADER.length, 0);
    return buffer.equals(HEADER) ? await file.stat() : undefined;
  } finally {
    await file.close();
  }
}

/** @returns their paths without the directory */
export async function findDatabases(directory: string): Promise<string[]> {
  const paths: string[] = [];
  for await (const path of filesIn(directory))
    if (await databaseStats(path).catch(ignoreMissing)) paths.push(path.slice(directory.length));
  return paths.sort();
}

/** Names the damaged databases among restored files. It does not fail for them, because the other files are still needed. */
export async function damageWarnings(directory: string, signal: AbortSignal): Promise<string[]> {
  const warnings: string[] = [];
  for await (const path of filesIn(directory)) {
    try {
      if (await databaseStats(path)) await checkPages(path, { signal, failure: 'LOAD_FAILED' });
    } catch (error) {
      const state = DAMAGED.test((error as Error).message)
        ? 'is a damaged SQLite database'
        : 'could not be checked';
      warnings.push(`/${relative(directory, path)} ${state}`);
    }
    signal.throwIfAborted();
  }
  return warnings;
}

/** `.backup` copies pages without examining them. Unused pages and violated constraints lose no data, and do not count. */
export async function checkPages(database: string, options: ProgramOptions): Promise<void> {
  const rows = await query(database, 'PRAGMA quick_check;', options).catch((error: Error) => {
    if (DAMAGED.test(error.message)) throw error;
    // This finds less, but needs none of the app's collations, functions or modules.
    return query(
      database,
      "SELECT 'page ' || pageno FROM dbstat WHERE pagetype = 'corrupted' LIMIT 1;",
      options,
    );
  });
  const fault = rows.find((row) => /\bpage \d/i.test(row) && !row.includes('never used'));
  if (fault) throw new BackupError(options.failure, `the database is malformed: ${fault}`);
}

/** For a database that nothing else has open. It creates no files. */
export function query(database: string, input: string, options: ProgramOptions): Promise<string[]> {
  return lines([...SQLITE, `${pathToFileURL(database)}?immutable=1`], { ...options, input });
}

/** Warns of a database among files that are saved as `volumes`. It opens only likely names, because there may be millions. */
export async function sqliteWarnings(directory: string, signal?: AbortSignal): Promise<string[]> {
  try {
    for await (const file of filesIn(directory)) {
      if (signal?.aborted) break;
      if (!/(\.(db|sqlite)3?|-wal|-journal)$/i.test(file)) continue;
      const path = file.replace(/-(wal|journal)$/, '');
      if (!(await lstat(path).catch(ignoreMissing))?.isFile() || !(await databaseStats(path))) continue;
      const name = JSON.stringify(`/${relative(directory, path)}`);
      return [
        `${name} is an SQLite database, and its copy may be inconsistent. Under x-rollcall.backup.services, use \`sqlite\` instead of \`volumes\`.`,
      ];
    }
  } catch {
    // restic reports the files that cannot be read.
  }
  return [];
}
