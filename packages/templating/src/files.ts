import { isUtf8 } from 'node:buffer';
import { open, readFile, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { FileError } from './errors.ts';

export { FileError };

const NEW_FILE_MODE = 0o644;

/** The text of a file (UTF-8), or undefined when there is none. Throws `FileError` FILE_NOT_READ. */
export async function readIfPresent(path: string): Promise<string | undefined> {
  return (await readBytes(path))?.toString('utf8');
}

/**
 * Like `readIfPresent`, for a file that users edit; see `decodeText`. Throws `FileError` FILE_NOT_READ,
 * FILE_NOT_UNICODE.
 */
export async function readTextIfPresent(path: string): Promise<string | undefined> {
  const bytes = await readBytes(path);
  return bytes && decodeText(bytes, path);
}

async function readBytes(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if (isAbsent(error)) return undefined;
    throw new FileError('FILE_NOT_READ', path, error);
  }
}

/**
 * Decodes UTF-8 or UTF-16, with or without a byte-order mark, and normalizes line endings to `\n`. Legacy
 * code pages are rejected, because they cannot be identified.
 *
 * @param path is only used in the error message
 * @throws FileError `FILE_NOT_UNICODE`, with the line number
 */
export function decodeText(bytes: Buffer, path: string): string {
  const text = utf16(bytes) ?? utf8(bytes, path);
  return text.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n');
}

/** Returns undefined for other encodings. Without a byte-order mark, the first character is assumed to be ASCII. */
function utf16(bytes: Buffer): string | undefined {
  const [first, second] = bytes;
  if (first === undefined || second === undefined || bytes.length % 2 > 0) return undefined;
  if ((first === 0xff && second === 0xfe) || (first > 0 && second === 0)) return bytes.toString('utf16le');
  if ((first === 0xfe && second === 0xff) || (first === 0 && second > 0)) {
    return Buffer.from(bytes).swap16().toString('utf16le');
  }
  return undefined;
}

function utf8(bytes: Buffer, path: string): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  // In UTF-8, no other character contains the byte of a newline.
  const lines = bytes.toString('latin1').split('\n');
  const wrong = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  throw new FileError('FILE_NOT_UNICODE', path, `line ${wrong + 1} is not valid UTF-8`);
}

export interface WriteOptions {
  /** Whether to fsync the file, so that it survives a power failure. Default true. */
  readonly durable?: boolean;
  /** The mode of a new file. Default 0644. */
  readonly mode?: number;
}

/**
 * Atomically writes `text` (UTF-8) unless the file already has that content, and resolves to whether it
 * wrote. An existing file keeps its mode. On failure, it removes its temporary file and throws `FileError`
 * FILE_NOT_WRITTEN.
 */
export async function writeIfChanged(
  path: string,
  text: string,
  { durable = true, mode = NEW_FILE_MODE }: WriteOptions = {},
): Promise<boolean> {
  // An unreadable file can still be replaced if its directory is writable.
  const present = await readIfPresent(path).catch(() => undefined);
  if (present === text) return false;
  const temporary = join(dirname(path), `.${basename(path)}.${Math.random().toString(36).slice(2)}`);
  try {
    await writeNew(temporary, text, await modeOf(path, mode), durable);
    await rename(temporary, path);
    if (durable) await syncDirectory(dirname(path));
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw new FileError('FILE_NOT_WRITTEN', path, error);
  }
  return true;
}

async function writeNew(path: string, text: string, mode: number, durable: boolean): Promise<void> {
  const file = await open(path, 'wx', mode);
  try {
    // open() applies the umask; chmod does not.
    await file.chmod(mode);
    await file.writeFile(text);
    if (durable) await file.sync();
  } finally {
    await file.close();
  }
}

/** A rename is durable only after its directory has been synced. */
async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

async function modeOf(path: string, ofNew: number): Promise<number> {
  try {
    return (await stat(path)).mode & 0o7777;
  } catch (error) {
    if (isAbsent(error)) return ofNew;
    throw error;
  }
}

function isAbsent(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT';
}
