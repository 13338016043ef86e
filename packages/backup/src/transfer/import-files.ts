/** Stages a user's tar archive or SQLite database at its path in the service. */

import { createWriteStream, existsSync, readdirSync, statSync } from 'node:fs';
import { mkdir, open, realpath, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { FILES_DIRECTORY } from '../config.ts';
import { BackupError } from '../errors.ts';
import { mountPointsBelow } from '../paths.ts';
import { type ProgramOptions, run } from '../program.ts';
import type { Result } from '../results.ts';
import { counted } from '../sources/database.ts';
import { countFiles } from '../sources/files.ts';
import { checkPages, findDatabases, query, SQLITE, SQLITE_SUFFIXES } from '../sources/sqlite-files.ts';
import { copyAccess, kindOf, run as runTool } from '../swap/trees.ts';
import { decodeFile, FORMATS, truncated } from './file-format.ts';
import type { Upload } from './import-database.ts';
import { ScriptSurvey } from './script-survey.ts';

/** tar itself accepts an archive that stops between two files. */
const TAR_END = Buffer.alloc(1024);

/** @param name that of the user's file */
export async function receiveFiles(
  { input, directory, into, signal }: Upload,
  name: string,
): Promise<Result<'receive'>> {
  const options = { signal, failure: 'BAD_FILE' } as const;
  const mounts = mountPointsBelow(FILES_DIRECTORY).map((path) => path.slice(FILES_DIRECTORY.length));
  const target = into && resolve('/', into);
  if (
    target &&
    !(
      mounts.some((mount) => `${target}/`.startsWith(`${mount}/`)) &&
      existsSync(FILES_DIRECTORY + dirname(target))
    )
  )
    throw new BackupError(
      'BAD_FILE',
      `--into must be a path in an existing directory of these volumes: ${mounts.join(', ')}`,
    );
  const { format, content, saving } = await decodeFile(input);
  if (format === 'archive')
    throw new BackupError('BAD_FILE', `it is ${FORMATS.archive}, but this service is not PostgreSQL`);
  const work = join(directory, '.rollcall-upload');
  if (format === 'tar') {
    await mkdir(work);
    await run(
      ['tar', '--extract', '--numeric-owner', '--ignore-zeros', '--warning=none', `--directory=${work}`],
      { ...options, input: requiringEnd(content) },
    );
    // These are from macOS.
    for (const each of readdirSync(work))
      if (each === '.DS_Store' || (each.startsWith('._') && kindOf(join(work, each.slice(2)))))
        await rm(join(work, each));
    const paths = await placeTree(work, directory, mounts, target);
    await rm(work, { recursive: true, force: true });
    return {
      summary: `${counted(await countFiles(directory), 'file')} in ${paths.join(', ')}`,
      paths,
      warnings: [],
    };
  }
  const survey = new ScriptSurvey('sqlite', saving);
  if (format === 'sql')
    await run(
      [...SQLITE, '-safe', '-cmd', '.dbconfig defensive off', '-cmd', 'PRAGMA synchronous = OFF', work],
      { ...options, input: survey.read(content) },
    );
  else await pipeline(content, createWriteStream(work), { signal });
  const tables = await countTables(work, options);
  const path = target || chooseDatabase(await findDatabases(FILES_DIRECTORY), name);
  await place(work, directory, path);
  return {
    summary: `${counted(tables, 'table')} in ${path}`,
    paths: SQLITE_SUFFIXES.map((suffix) => path + suffix),
    warnings: survey.warnings,
  };
}

async function* requiringEnd(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let tail = Buffer.alloc(0);
  for await (const chunk of archive) {
    tail = Buffer.concat([tail, chunk.subarray(-TAR_END.length)]).subarray(-TAR_END.length);
    yield chunk;
  }
  if (!tail.equals(TAR_END)) throw truncated('it lacks the end of a tar archive');
}

/** An exported archive has the volumes at their paths. Any other is the content of one directory. */
async function placeTree(
  work: string,
  directory: string,
  mounts: readonly string[],
  target: string | undefined,
): Promise<string[]> {
  const found = mountsIn(work, '', mounts);
  if (found?.length) {
    const paths = target ? [target] : found;
    if (target && (await realpath(work + target).catch(() => '')) !== work + target)
      throw new BackupError('BAD_FILE', `it has the volumes ${found.join(', ')}, but no directory ${target}`);
    for (const path of paths) await place(work + path, directory, path);
    return paths;
  }
  const path = target || onlyOf(mounts, 'volume');
  const top = [basename(path), '_data'].find(
    (each) => String(readdirSync(work)) === each && kindOf(join(work, each)) === 'directory',
  );
  await place(join(work, top ?? ''), directory, path);
  return [path];
}

/** @returns undefined if the tree has anything else. It follows no links. */
function mountsIn(root: string, path: string, mounts: readonly string[]): string[] | undefined {
  const kind = kindOf(root + path);
  if (mounts.includes(path) && kind !== 'other') return [path];
  if (kind !== 'directory' || !mounts.some((mount) => mount.startsWith(`${path}/`))) return undefined;
  const below = readdirSync(root + path).map((name) => mountsIn(root, `${path}/${name}`, mounts));
  return below.every((each) => each !== undefined) ? below.flat() : undefined;
}

/** The files get the owner of those that they replace, because another machine's users mean nothing here. */
async function place(from: string, directory: string, path: string): Promise<void> {
  const [live, staged] = [FILES_DIRECTORY + path, directory + path];
  const kind = kindOf(live);
  if (kind && kind !== kindOf(from))
    throw new BackupError('BAD_FILE', `${path} is not a ${kindOf(from)}. Choose another path with --into`);
  await mkdir(dirname(staged), { recursive: true });
  await rename(from, staged);
  const { uid, gid } = statSync(kind ? live : dirname(live));
  if (uid !== 0) await runTool('chown', '--recursive', `${uid}:${gid}`, staged);
  if (kind) await copyAccess(live, staged, runTool);
}

function chooseDatabase(paths: readonly string[], name: string): string {
  const named = paths.filter((path) => basename(path) === name.replace(/\.gz$/, ''));
  return onlyOf(named.length > 0 ? named : paths, 'SQLite database');
}

function onlyOf(paths: readonly string[], what: string): string {
  if (paths[0] && paths.length === 1) return paths[0];
  const found = paths.length > 0 ? `several ${what}s: ${paths.slice(0, 10).join(', ')}` : `no ${what}`;
  throw new BackupError('BAD_FILE', `specify its path with --into, because the service has ${found}`);
}

/** SQLite itself reads the missing part of a last page as zeros. */
async function countTables(path: string, options: ProgramOptions): Promise<number> {
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 16).finally(() => file.close());
  const pageBytes = buffer.readUInt16BE() === 1 ? 65_536 : buffer.readUInt16BE();
  if (statSync(path).size % pageBytes !== 0) throw truncated('it stops within a page');
  await checkPages(path, options).catch(({ message }: Error) =>
    Promise.reject(truncated(String(message.split('\n').at(-1)))),
  );
  return Number(
    await query(
      path,
      "SELECT count(*) FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*';",
      options,
    ),
  );
}
