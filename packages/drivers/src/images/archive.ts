import { createReadStream, createWriteStream } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { constants, createGunzip, createGzip } from 'node:zlib';
import { type Build, buildOf, CliError, ownName } from '@rollcall/deploy';
import type { ArchiveEntry } from '@rollcall/docker';
import * as v from 'valibot';

/** `manifest.json` of `docker save`, which names a configuration and the tags of each image. */
const manifestFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.array(v.object({ Config: v.string(), RepoTags: v.nullish(v.array(v.string()), []) })),
);
const configFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    architecture: v.optional(v.string()),
    config: v.nullish(v.object({ Labels: v.nullish(v.record(v.string(), v.string())) }), {}),
  }),
);

/** One of Rollcall's images in an archive. */
export interface ArchivedImage extends Build {
  /** The name without `rollcall/`, such as `webapp`. */
  readonly name: string;
  /** The full name in the archive, such as `docker.io/rollcall/webapp:latest`. */
  readonly tag: string;
  /** The architecture in Docker's spelling, such as `amd64` or `arm64`. */
  readonly architecture: string | undefined;
}

/** The manifest and the configurations are far smaller than this many bytes. */
const LARGEST = 1_000_000;

/**
 * Writes an image archive atomically, and compresses it if the file name ends with `gz`.
 * @throws CliError `FILE_UNFIT` if the file cannot be written
 */
export async function writeArchive(file: string, images: NodeJS.ReadableStream): Promise<void> {
  const part = `${file}.part`;
  // A higher level takes several times as long, and hardly makes programs smaller.
  const gzip = /gz$/i.test(file) ? [createGzip({ level: constants.Z_BEST_SPEED })] : [];
  try {
    await pipeline([images, ...gzip, createWriteStream(part)]);
    await rename(part, file);
  } catch (cause) {
    await rm(part, { force: true });
    throw new CliError('FILE_UNFIT', `${file} cannot be written: ${(cause as Error).message}`, { cause });
  }
}

/**
 * Reads which of Rollcall's images are in an archive, compressed or not.
 *
 * @throws CliError `FILE_UNFIT` if the file is not such an archive
 */
export async function readArchivedImages(file: string): Promise<ArchivedImage[]> {
  try {
    const entries = await entriesOf(file);
    const files = new Map(entries.map(({ path, content }) => [path, content.toString('utf8')]));
    const images = v.parse(manifestFile, files.get('manifest.json'));
    return images.flatMap(({ Config, RepoTags }) => {
      const { architecture, config } = v.parse(configFile, files.get(Config));
      return RepoTags.flatMap((tag) => {
        const name = ownName(tag);
        const build = name === undefined ? undefined : buildOf(name, { config });
        return name === undefined || !build ? [] : [{ name, tag, ...build, architecture }];
      });
    });
  } catch (cause) {
    const { syscall, message } = cause as NodeJS.ErrnoException;
    const problem =
      syscall === undefined
        ? 'is not a complete archive from `rollcall images save`'
        : `cannot be read: ${message}`;
    throw new CliError('FILE_UNFIT', `${file} ${problem}`, { cause });
  }
}

async function entriesOf(file: string): Promise<ArchiveEntry[]> {
  // The Docker client is slow to load, so it is imported on demand.
  const { entriesOf: read } = await import('@rollcall/docker');
  const compressed = await isCompressed(file);
  const archive = createReadStream(file);
  if (!compressed) return await read(archive, { largest: LARGEST });
  const plain = createGunzip();
  const [entries] = await Promise.all([read(plain, { largest: LARGEST }), pipeline(archive, plain)]);
  return entries;
}

/** Checks for gzip's magic number: https://www.rfc-editor.org/rfc/rfc1952 */
async function isCompressed(file: string): Promise<boolean> {
  const handle = await open(file);
  try {
    const { buffer } = await handle.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.readUInt16BE() === 0x1f8b;
  } finally {
    await handle.close();
  }
}
