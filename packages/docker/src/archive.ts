import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, pack } from 'tar-stream';

export interface ArchiveFile {
  readonly content: string | Buffer;
  /** Permission bits. Default: 0o644. */
  readonly mode?: number;
  /** Numeric owner and group. Default: 0. */
  readonly uid?: number;
  readonly gid?: number;
}

type SpecialFile =
  | { readonly type: 'directory'; readonly mode: number }
  | { readonly type: 'symlink'; readonly linkname: string };

/** Maps each path to its content, optionally with permissions and an owner. */
export type ArchiveFiles = Readonly<Record<string, string | Buffer | ArchiveFile | SpecialFile>>;

/** A tar archive of files, in this order, to unpack at `/`. It adds no entries for their parent directories. */
export function archiveOf(files: ArchiveFiles, { mtime = new Date() } = {}): Readable {
  const archive = pack();
  for (const [path, file] of Object.entries(files)) {
    const name = path.replace(/^\/+/, '');
    const described = typeof file === 'string' || Buffer.isBuffer(file) ? { content: file } : file;
    if ('content' in described) {
      const { content, mode = 0o644, uid = 0, gid = 0 }: ArchiveFile = described;
      archive.entry({ name, mode, uid, gid, mtime }, content);
    } else archive.entry({ name, mtime, ...described });
  }
  archive.finalize();
  return archive;
}

export interface ArchiveEntry {
  readonly path: string;
  /** `file`, `directory`, `symlink` … */
  readonly type: string;
  /** Permission bits. */
  readonly mode: number;
  /** The target of a link. */
  readonly target?: string;
  readonly content: Buffer;
}

/**
 * Reads all entries of a tar archive into memory.
 *
 * @param largest files above this size in bytes are skipped, so that an archive of any size can be searched
 */
export async function entriesOf(
  archive: NodeJS.ReadableStream,
  { largest = Number.POSITIVE_INFINITY } = {},
): Promise<ArchiveEntry[]> {
  const entries: ArchiveEntry[] = [];
  const unpack = extract();
  unpack.on('entry', ({ name, type, size = 0, mode = 0o644, linkname }, stream, next) => {
    if (size > largest) {
      stream.on('end', next).resume();
      return;
    }
    // An error in an entry fails the whole archive, and the pipeline reports it.
    contentOf(stream).then((content) => {
      const link = linkname ? { target: linkname } : {};
      entries.push({ path: name, type: type ?? 'file', mode, ...link, content });
      next();
    }, next);
  });
  await pipeline(archive, unpack);
  return entries;
}

/** `buffer` of node:stream/consumers copies through a Blob, which is slow for the layers of an image. */
async function contentOf(stream: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/**
 * The text of the first file in a tar archive, as the engine sends one from a container; undefined when it has none.
 */
export async function firstFileOf(archive: NodeJS.ReadableStream): Promise<string | undefined> {
  return (await entriesOf(archive))[0]?.content.toString('utf8');
}
