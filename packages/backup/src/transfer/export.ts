/** Writes a service's data to stdout, in gzip. */

import { createReadStream, readdirSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { type BackupConfig, type DataConfig, FILES_DIRECTORY, isDump } from '../config.ts';
import { BackupError } from '../errors.ts';
import { BUSYBOX, type Chunks, stream } from '../program.ts';
import type { Restic } from '../repository/restic.ts';
import { fetchSnapshot } from '../restore.ts';
import type { Result } from '../results.ts';
import { databaseOf, dumpName } from '../sources/kinds.ts';
import { COPIES, surveySqlite } from '../sources/sqlite.ts';
import { findDatabases } from '../sources/sqlite-files.ts';
import { FORMATS } from './file-format.ts';

const CONNECT_WAIT_MS = 15_000;

interface Request {
  /** The only SQLite database instead of an archive. */
  readonly wantsDatabase: boolean;
  readonly signal: AbortSignal;
}

export async function exportLive(
  { source }: DataConfig,
  { wantsDatabase, signal }: Request,
): Promise<Result<'export'>> {
  const options = { signal, failure: 'DUMP_FAILED' } as const;
  const database = databaseOf(source, options);
  if (database) {
    await database.connect(CONNECT_WAIT_MS);
    return await send(dumpText(source.kind), database.dump(), (await database.survey()).warnings);
  }
  const { excluded, damaged, warnings } = await surveySqlite(options);
  if (wantsDatabase) return await sendDatabase(COPIES);
  const exclusions = excluded.map((path) => `--exclude=${path.slice(FILES_DIRECTORY.length + 1)}`);
  // The copies come first, because an exclusion applies to the names that follow it.
  const copies = (await findDatabases(COPIES)).map((path) => `--add-file=${path.slice(1)}`);
  const members = [
    `--directory=${COPIES}`,
    ...copies,
    '--anchored',
    '--no-wildcards',
    ...exclusions,
    ...tree(FILES_DIRECTORY),
  ];
  return await send(FORMATS.tar, archive(members, signal), damaged.length > 0 ? warnings : []);
}

export async function exportSnapshot(
  restic: Restic,
  config: BackupConfig,
  id: string,
  { wantsDatabase, signal }: Request,
): Promise<Result<'export'>> {
  const { kind } = config.source;
  if (isDump(kind))
    return await send(dumpText(kind), restic.stream(['dump', '--no-lock', id, `/${dumpName(config)}`]));
  const directory = await mkdtemp('/tmp/export-');
  await fetchSnapshot(restic, config, id, directory, signal);
  return wantsDatabase
    ? await sendDatabase(directory)
    : await send(FORMATS.tar, archive(tree(directory), signal));
}

const dumpText = (kind: string) => (kind === 'custom' ? 'a dump' : FORMATS.sql);

const tree = (directory: string) => [`--directory=${directory}`, '--', ...readdirSync(directory)];

/** tar exits with 1 if the app changes a file meanwhile. */
function archive(members: readonly string[], signal: AbortSignal): Chunks {
  const script = '/usr/bin/tar --create --numeric-owner "$@" || test $? = 1';
  return stream([BUSYBOX, 'sh', '-c', script, 'sh', ...members], { signal, failure: 'INCOMPLETE' });
}

async function sendDatabase(directory: string): Promise<Result<'export'>> {
  const paths = await findDatabases(directory);
  if (paths.length === 1) return await send(FORMATS.sqlite, createReadStream(directory + paths[0]));
  throw new BackupError(
    'BAD_FILE',
    `the service has ${paths.length} SQLite databases. For all its files, choose a name with .tar.gz`,
  );
}

async function send(
  summary: string,
  content: Chunks,
  warnings: readonly string[] = [],
): Promise<Result<'export'>> {
  let bytes = 0;
  async function* counting(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  await pipeline(content, createGzip({ level: 1, chunkSize: 2 ** 16 }), counting, process.stdout, {
    end: false,
  });
  return { summary, bytes, warnings: [...warnings] };
}
