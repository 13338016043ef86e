/** Reads the output of `docker save`: https://github.com/moby/docker-image-spec/blob/main/spec.md */
import { createWriteStream } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import * as v from 'valibot';

export interface SavedLayer {
  /** The digest of the uncompressed layer, which is the same on every engine. */
  readonly diffId: string;
  /** The digest of the file. */
  readonly digest: string;
  /** The classic image store saves uncompressed layers, and the containerd store saves them as it received them. */
  readonly compression: 'gzip' | 'zstd' | undefined;
  readonly file: string;
  /** In bytes. */
  readonly size: number;
}

export interface SavedImage {
  /** The image's configuration as JSON, byte for byte. */
  readonly config: Buffer;
  /** The base layer comes first. */
  readonly layers: readonly SavedLayer[];
}

interface UnpackedFile {
  readonly file: string;
  readonly size: number;
}

/** With the default buffer, reading would pause for each chunk that is written. */
const WRITE_BYTES = 4 * 1024 * 1024;

const manifestFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.tuple([v.object({ Config: v.string(), Layers: v.nullish(v.array(v.string()), []) })]),
);
const configFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ rootfs: v.object({ diff_ids: v.nullish(v.array(v.string()), []) }) }),
);

/**
 * Unpacks the archive of one image. It cannot be processed as a stream, because its manifest comes last.
 *
 * @param directory an empty directory, which the caller removes
 * @throws Error if the archive is incomplete
 */
export async function unpackSavedImage(
  archive: NodeJS.ReadableStream,
  directory: string,
  signal?: AbortSignal,
): Promise<SavedImage> {
  const find = await unpack(archive, directory, signal);
  const [manifest] = v.parse(manifestFile, await readFile(find('manifest.json').file, 'utf8'));
  const config = await readFile(find(manifest.Config).file);
  const { rootfs } = v.parse(configFile, config.toString('utf8'));
  const layers = rootfs.diff_ids.map(async (diffId, index) => {
    const path = manifest.Layers[index] ?? diffId;
    const { file, size } = find(path);
    // Before Docker 25, the files are not named by their digest, and are never compressed.
    const digest = path.startsWith('blobs/') ? path.replace(/^blobs\/(\w+)\//, '$1:') : diffId;
    return {
      diffId,
      digest,
      file,
      size,
      compression: digest === diffId ? undefined : await compressionOf(file),
    };
  });
  return { config, layers: await Promise.all(layers) };
}

/** @returns a function that finds a file by its path in the archive */
async function unpack(archive: NodeJS.ReadableStream, directory: string, signal: AbortSignal | undefined) {
  const files = new Map<string, UnpackedFile>();
  // A layer that occurs twice in an image is a link the second time.
  const links = new Map<string, string>();
  const entries = extract();
  entries.on('entry', ({ name, type, size = 0, linkname }, content, next) => {
    if (type === 'symlink') links.set(name, posix.join(posix.dirname(name), linkname ?? ''));
    if (type !== 'file') return void content.on('end', next).resume();
    const file = join(directory, String(files.size));
    files.set(name, { file, size });
    pipeline(content, createWriteStream(file, { highWaterMark: WRITE_BYTES })).then(() => next(), next);
  });
  await pipeline(archive, entries, { signal });
  return (path: string): UnpackedFile => {
    const found = files.get(links.get(path) ?? path);
    if (!found) throw new Error(`the saved image lacks ${path}`);
    return found;
  };
}

/** OCI images use only these two formats. 0x1f8b is gzip's magic number (RFC 1952). */
async function compressionOf(file: string): Promise<'gzip' | 'zstd'> {
  const handle = await open(file);
  try {
    const { buffer } = await handle.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.readUInt16BE() === 0x1f8b ? 'gzip' : 'zstd';
  } finally {
    await handle.close();
  }
}
