/** The files on this machine that `restore --from-file` reads, and `backup --output` writes. */

import { constants, createReadStream, statSync } from 'node:fs';
import { access, open, rename, rm, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { PassThrough, pipeline as pipe } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { CliError } from '@rollcall/deploy';
import { timeLeft } from '@rollcall/drivers/internal';
import { sizeText } from '../output/snapshots-text.ts';
import type { CommandHost } from './command.ts';

const GZIPPED = /\.t?gz$/i;
const CHUNK_BYTES = 2 ** 16;

const rejecting =
  (action: string, path: string) =>
  (cause: NodeJS.ErrnoException): never => {
    throw new CliError('FILE_UNFIT', `cannot ${action} ${path} (${cause.code})`, { cause });
  };

/** @returns a function that reads the file in gzip, and reports its progress @throws CliError `FILE_UNFIT` */
export async function openUpload(
  path: string,
  { directory = '', progress }: CommandHost,
): Promise<() => AsyncIterable<Buffer>> {
  const absolute = resolve(directory, path);
  await access(absolute, constants.R_OK).catch(rejecting('read', path));
  const found = await stat(absolute);
  if (found.isDirectory())
    throw new CliError('FILE_UNFIT', `${path} is a directory`, {
      advice: 'Pack it with tar, or use `pg_dump -Fc` instead of `-Fd`.',
    });
  if (statSync(`${absolute}-wal`, { throwIfNoEntry: false })?.size)
    throw new CliError('FILE_UNFIT', `${path} lacks the changes in ${path}-wal`, {
      advice: `Make a complete copy with \`sqlite3 ${path} ".backup copy.sqlite3"\`, and restore that.`,
    });
  return async function* () {
    const [what, startedAt, file] = [`the upload of ${path}`, performance.now(), createReadStream(absolute)];
    try {
      for await (const chunk of pipe(
        file,
        createGzip({ level: GZIPPED.test(path) ? 0 : 1, chunkSize: CHUNK_BYTES }),
        () => {},
      )) {
        progress.waiting(
          what,
          `${what}: ${sizeText(file.bytesRead)}${timeLeft(file.bytesRead / found.size, performance.now() - startedAt)}`,
        );
        yield chunk;
      }
    } catch (error) {
      rejecting('read', path)(error as Error);
    }
  };
}

/** @throws CliError `FILE_UNFIT`, `USAGE` */
export function requireNewFile(path: string, overwrites: boolean, { directory = '' }: CommandHost): void {
  if (/^-$|\.(zip|zst|xz|bz2|7z)$/i.test(path))
    throw new CliError('USAGE', '--output needs the name of a file, which can end with .gz for compression');
  const found = statSync(resolve(directory, path), { throwIfNoEntry: false });
  if (!found || (found.isFile() && overwrites)) return;
  throw new CliError('FILE_UNFIT', `${path} ${found.isFile() ? 'exists' : 'is not a regular file'}`, {
    advice: `Choose another name${found.isFile() ? ', or add --force' : ''}.`,
  });
}

/**
 * Writes a file that only its owner can read. It gets its name once it is complete.
 *
 * @param download passes gzip to `write`
 * @throws CliError also `FILE_UNFIT`
 */
export async function saveDownload<T>(
  path: string,
  { directory = '', progress }: CommandHost,
  download: (write: (bytes: Buffer) => Promise<void>) => Promise<T>,
): Promise<{ result: T; bytes: number }> {
  const absolute = resolve(directory, path);
  const partial = `${absolute}.${process.pid}.partial`;
  const file = (await open(partial, 'wx', 0o600).catch(rejecting('write', path))).createWriteStream({
    flush: true,
  });
  const input = GZIPPED.test(path) ? new PassThrough() : createGunzip({ chunkSize: CHUNK_BYTES });
  const written = pipeline(input, file).catch(rejecting('write', path));
  // One promise for all chunks would keep each of them.
  let failWrite = (_error: unknown) => {};
  written.catch((error: unknown) => failWrite(error));
  const what = `the download of ${path}`;
  progress.waiting(what);
  try {
    const result = await download(async (bytes) => {
      if (input.destroyed) await written;
      await new Promise((resolve, reject) => {
        failWrite = reject;
        input.write(bytes, resolve);
      });
      progress.waiting(what, `${what}: ${sizeText(file.bytesWritten)}`);
    });
    input.end();
    await written;
    await rename(partial, absolute).catch(rejecting('write', path));
    return { result, bytes: file.bytesWritten };
  } finally {
    input.destroy();
    await rm(partial, { force: true });
  }
}
