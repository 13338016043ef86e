/** The steps of reading a snapshot back. They run apart, because the scratch database has no network, and is restarted. */

import { createReadStream } from 'node:fs';
import { access } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { accepted, compareWithDump, readNotes, writeNotes } from './comparison/compare.ts';
import { judgeRestore } from './comparison/verdict.ts';
import { type BackupConfig, type DataConfig, isDump } from './config.ts';
import { BackupError } from './errors.ts';
import type { Restic } from './repository/restic.ts';
import { findSnapshot, listSnapshots } from './repository/snapshots.ts';
import { untilListening } from './sources/custom.ts';
import { counted, type Database, type Loaded, type Measure, type Table } from './sources/database.ts';
import { countFiles, FILES_NAME } from './sources/files.ts';
import { databaseOf, dumpName, isSql } from './sources/kinds.ts';
import { COPIES_NAME } from './sources/sqlite.ts';
import { damageWarnings, sqliteWarnings } from './sources/sqlite-files.ts';
import { shortage } from './space.ts';
import { loadUpload } from './transfer/import-database.ts';

/** The server runs its init scripts first. */
const CONNECT_WAIT_MS = 15 * 60_000;
const INITIAL_DUMP_MS = 60_000;
/** The arguments for restic. A container may not set attributes such as SELinux labels. */
export function download(tree: string, directory: string): string[] {
  const attributes = ['--include-xattr=user.*', '--include-xattr=system.posix_acl_*'];
  return ['restore', '--verify', '--sparse', ...attributes, `--target=${directory}`, tree];
}

/** Downloads and verifies a snapshot: a dump as one file, and other files at their paths in the service. */
export async function fetchSnapshot(
  restic: Restic,
  config: BackupConfig,
  id: string,
  directory: string,
  signal: AbortSignal,
): Promise<string> {
  const { app, service, source } = config;
  const { kind, bytes, files: others } = findSnapshot(await listSnapshots(restic, app), service, id);
  if (kind !== source.kind && (isDump(kind) || isDump(source.kind)))
    throw new BackupError(
      'LOAD_FAILED',
      `it was saved as "${kind}", but ${service} is now backed up as "${source.kind}"`,
    );
  // restic allocates a whole file at once, so watching the disk is not enough.
  const error =
    shortage(directory, bytes) && shortage(directory, isDump(kind) ? bytes : await distinctBytes(restic, id));
  if (error) throw error;
  // Without a lock, read-only credentials suffice.
  const restore = (name: string, from = id) =>
    restic.run([...download(`${from}:/${name}`, directory), '--no-lock']);
  if (isDump(kind)) {
    await restore('');
    if (others) await restore(FILES_NAME, others);
    return dumpName(config);
  }
  // The copies come first, because only the other tree has the owners and modes of the directories.
  if (kind === 'sqlite') await restore(COPIES_NAME);
  const databases = await countFiles(directory);
  await restore(FILES_NAME);
  const files = counted(await countFiles(directory), 'file');
  if (kind !== 'sqlite') return [files, ...(await sqliteWarnings(directory, signal))].join('; ');
  const contents = `${files}, including ${counted(databases, 'SQLite database')}`;
  return [contents, ...(await damageWarnings(directory, signal))].join('; ');
}

/** The least that a snapshot's files occupy. Their sizes also count holes, which a restore does not write. */
export async function distinctBytes(restic: Restic, id: string): Promise<number> {
  const { stdout } = await restic.run(['stats', '--no-lock', '--mode=raw-data', id]);
  // A repository of version 1 has no compression.
  const schema = v.object({ total_size: v.number(), total_uncompressed_size: v.optional(v.number()) });
  const stats = v.parse(schema, JSON.parse(stdout));
  return stats.total_uncompressed_size ?? stats.total_size;
}

/** Loads a fetched dump, and leaves notes for `compareDump`. */
export async function loadDump(
  config: DataConfig,
  directory: string,
  signal: AbortSignal,
  isPartial: boolean,
): Promise<Loaded> {
  const database = await scratchServer(config, signal);
  const file = join(directory, dumpName(config));
  const uploaded = isSql(database) && (await loadUpload(database, directory, isPartial));
  if (uploaded) {
    await writeNotes(directory, { loaded: await filledTables(database) });
    return uploaded;
  }
  await access(file);
  // The built-in kinds remove what init scripts have created.
  const initial = isSql(database) ? {} : await measureInitial(config, directory, signal);
  const { output = '', ...loaded } = await database.load(() => createReadStream(file), isPartial);
  await writeNotes(directory, { initial, output });
  return loaded;
}

/**
 * Follows `loadDump` and a restart of the server.
 *
 * @returns the numbers of the comparison, as a clause
 * @throws BackupError `DATA_LOST`, `NOT_COMPARED`
 */
export async function compareDump(
  config: DataConfig,
  directory: string,
  signal: AbortSignal,
  isUpload: boolean,
): Promise<string> {
  const database = await scratchServer(config, signal);
  if (!(isUpload && isSql(database)))
    return await compareWithDump(database, join(directory, dumpName(config)), { isUpload, signal });
  // A user's script may create its rows in any way. An import without a table has failed already.
  const restored = await filledTables(database);
  const { loaded: snapshot = restored } = await readNotes(directory);
  return accepted(judgeRestore({ snapshot, initial: {}, restored, isUpload }));
}

/** It connects to loopback, so it cannot mistake the live database for the scratch one. */
async function scratchServer({ service, source }: DataConfig, signal: AbortSignal): Promise<Database> {
  const local = { ...source, host: '127.0.0.1' };
  const database = databaseOf(local, { signal, failure: 'LOAD_FAILED' });
  if (!database) throw new BackupError('BAD_CONFIG', `${service} has no dump to load`);
  await (isSql(database) ? database.connect(CONNECT_WAIT_MS) : untilListening(signal));
  return database;
}

/** A command may well fail or wait while there is nothing to dump. */
async function measureInitial(
  { source }: DataConfig,
  directory: string,
  outer: AbortSignal,
): Promise<Measure> {
  const signal = AbortSignal.any([outer, AbortSignal.timeout(INITIAL_DUMP_MS)]);
  const database = databaseOf(source, { signal, failure: 'DUMP_FAILED' });
  return (await database?.measure(database.dump(), directory).catch(() => undefined)) ?? {};
}

async function filledTables(database: { tables(): Promise<Table[]> }): Promise<Measure> {
  return { table: (await database.tables()).filter(({ hasRows }) => hasRows).length };
}
