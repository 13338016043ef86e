/** Volumes with SQLite databases. A consistent copy of each database stands in for its live files. */
import { existsSync, type Stats } from 'node:fs';
import { chmod, chown, mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { FILES_DIRECTORY } from '../config.ts';
import { BackupError } from '../errors.ts';
import { type ProgramOptions, run } from '../program.ts';
import type { Restic } from '../repository/restic.ts';
import type { Files } from '../repository/save.ts';
import { contentOf, type Survey, type Table } from './database.ts';
import { filesIn, ignoreMissing, surveyVolumes } from './files.ts';
import { checkPages, DAMAGED, databaseStats, query, SQLITE, SQLITE_SUFFIXES } from './sqlite-files.ts';

/** The directory of a snapshot that holds the copies, at the same paths as the other files. */
export const COPIES_NAME = 'sqlite';
export const COPIES = join(dirname(FILES_DIRECTORY), COPIES_NAME);
const WORK = `${COPIES}.partial`;
/**
 * Outside a read transaction, the backup would start again after each write. `VACUUM INTO` is no alternative: it may
 * change row IDs, and needs the app's collations.
 */
const COPY = `.timeout 60000\nBEGIN;\nSELECT count(*) FROM sqlite_master;\n.backup ${WORK}/copy\n`;

/** Call `removeCopies` afterwards. */
export async function surveySqlite(options: ProgramOptions): Promise<Survey & Files & { damaged: string[] }> {
  await removeCopies();
  await mkdir(COPIES, { mode: 0o700 });
  const [excluded, damaged, tables]: [string[], string[], Table[]] = [[], [], []];
  for await (const path of filesIn(FILES_DIRECTORY)) {
    options.signal.throwIfAborted();
    const stats = await databaseStats(path).catch(ignoreMissing);
    if (!stats) continue;
    const name = path.slice(FILES_DIRECTORY.length);
    try {
      await copy(path, stats, COPIES + name, options);
      await checkPages(COPIES + name, options);
      tables.push(...(await tablesOf(COPIES + name, options)));
      excluded.push(...SQLITE_SUFFIXES.map((suffix) => path + suffix));
    } catch (error) {
      if (!existsSync(path)) continue;
      const { message } = error as Error;
      if (/disk is full|ENOSPC/.test(message))
        throw new BackupError('NO_SPACE', `there is no room for a copy of ${name}`);
      if (!DAMAGED.test(message))
        throw new BackupError('DUMP_FAILED', `${name}: ${message.split('\n').at(-1)}`);
      // A damaged upload must not prevent all backups.
      await rm(COPIES + name, { force: true });
      damaged.push(name);
    }
  }
  const warnings = damaged.map(
    (name) => `${name} is a damaged SQLite database, and was saved as an ordinary file.`,
  );
  if (excluded.length + damaged.length === 0)
    warnings.push("The service's volumes contain no SQLite database.");
  const volumes = await surveyVolumes(new Set(excluded));
  const others = volumes.content === 'none' ? 'none' : 'some';
  const content = contentOf(tables) === 'data' ? 'data' : others;
  return { ...volumes, names: [...volumes.names, COPIES_NAME], content, warnings, damaged };
}

/** Retention would otherwise replace the intact copies, one snapshot at a time. */
export async function rejectNewDamage(
  restic: Restic,
  latestId: string,
  damaged: readonly string[],
): Promise<void> {
  if (damaged.length === 0) return;
  const { stdout } = await restic.run(['ls', '--no-lock', '--recursive', latestId, `/${COPIES_NAME}`]);
  const intact = new Set(
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).path),
  );
  const names = damaged.filter((name) => intact.has(`/${COPIES_NAME}${name}`));
  if (names.length > 0) throw new BackupError('BECAME_DAMAGED', names.join(', '));
}

export async function removeCopies(): Promise<void> {
  for (const directory of [COPIES, WORK]) await rm(directory, { recursive: true, force: true });
}

async function copy(
  path: string,
  { uid, gid, mode }: Stats,
  to: string,
  options: ProgramOptions,
): Promise<void> {
  await rm(WORK, { recursive: true, force: true });
  await mkdir(WORK, { mode: 0o700 });
  await chown(WORK, uid, gid);
  // With this mode, a database that was just deleted is not created again.
  const command = [...SQLITE, `${pathToFileURL(path)}?mode=rw`];
  // Even a reader creates the -wal and -shm files. As root, SQLite hands them to the owner only a moment later, so
  // root is reserved for an owner without access to the directory.
  await run(command, { ...options, input: COPY, uid, gid }).catch((error: Error) => {
    if (!/unable to open|readonly/.test(error.message)) throw error;
    return run(command, { ...options, input: COPY });
  });
  await mkdir(dirname(to), { recursive: true });
  await rename(`${WORK}/copy`, to);
  await chown(to, uid, gid);
  await chmod(to, mode);
}

/**
 * Looks at the root page of each table, because a query may need the app's collations or modules. The shadow tables
 * of a virtual table do not count, since they have rows even when it is empty.
 */
async function tablesOf(database: string, options: ProgramOptions): Promise<Table[]> {
  const input = `
    SELECT json_array(name, (SELECT ncell > 0 FROM dbstat WHERE dbstat.name = list.name LIMIT 1))
    FROM pragma_table_list AS list WHERE type = 'table' AND name NOT GLOB 'sqlite_*';`;
  const rows = await query(database, input, options);
  return rows
    .map((row) => JSON.parse(row))
    .map(([name, found]) => ({ database, name, hasRows: found === 1 }));
}
