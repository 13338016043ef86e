/** Recognizes a user's file by its content, and decodes it. */

import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { BackupError } from '../errors.ts';
import { prefixed } from '../program.ts';
import { rewriteLines } from '../sources/dump-lines.ts';

type Bytes = AsyncIterable<Buffer>;

export const FORMATS = {
  sql: 'an SQL script',
  archive: 'an archive of pg_dump',
  sqlite: 'an SQLite database',
  tar: 'a tar archive',
};

export type Format = keyof typeof FORMATS;

const HEAD_BYTES = 4096;
const COMPRESSIONS = {
  zip: 'PK\x03\x04',
  bzip2: 'BZh',
  xz: '\xfd7zXZ',
  zstd: '\x28\xb5\x2f\xfd',
  '7z': '7z\xbc\xaf',
};
const MARKS = { 'utf-16le': '\xff\xfe', 'utf-16be': '\xfe\xff' };

export const truncated = (reason: string) =>
  new BackupError('BAD_FILE', `it is truncated or damaged: ${reason}`);

/** Removes any layers of gzip. A script comes without a BOM, as UTF-8 if it was UTF-16, and with LF. */
export async function decodeFile(input: Bytes): Promise<{ format: Format; content: Bytes }> {
  const { head, rest } = await peek(input);
  const start = head.toString('latin1', 0, HEAD_BYTES);
  const content = prefixed(head, rest);
  const marked = (marks: object) => Object.entries(marks).find(([, mark]) => start.startsWith(mark))?.[0];
  if (start === '') throw new BackupError('BAD_FILE', 'it is empty');
  if (start.startsWith('\x1f\x8b')) return await decodeFile(gunzipped(content));
  if (/^(PGDMP|toc\.dat\0)/.test(start)) return { format: 'archive', content };
  if (start.startsWith('SQLite format 3\0')) return { format: 'sqlite', content };
  if (start.startsWith('ustar', 257)) return { format: 'tar', content };
  if (start.startsWith('\xef\xbb\xbf')) return await decodeFile(prefixed(head.subarray(3), rest));
  const [encoding, compression] = [marked(MARKS), marked(COMPRESSIONS)];
  if (encoding) {
    const decoded = await decodeFile(asUtf8(content, encoding));
    if (decoded.format === 'sql') return decoded;
    throw truncated("it is binary, but was saved as UTF-16, as by PowerShell's `>`");
  }
  if (compression)
    throw new BackupError('BAD_FILE', `it is compressed with ${compression}. Unpack it, or use gzip`);
  const hasCrlf = /^[^\n]*\r\n/.test(start);
  const withLf = (line: string) => (line.endsWith('\r\n') ? `${line.slice(0, -2)}\n` : line);
  return { format: 'sql', content: hasCrlf ? rewriteLines(content, withLf) : content };
}

async function peek(input: Bytes): Promise<{ head: Buffer; rest: Bytes }> {
  const iterator = input[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const { done, value } = await iterator.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  return { head, rest: { [Symbol.asyncIterator]: () => iterator } };
}

export async function* gunzipped(input: Bytes): Bytes {
  try {
    yield* pipeline(input, createGunzip({ chunkSize: 2 ** 16 }), () => {});
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw code.startsWith('Z_') ? truncated(`gzip reports "${message}"`) : error;
  }
}

async function* asUtf8(input: Bytes, encoding: string): Bytes {
  const decoder = new TextDecoder(encoding);
  for await (const chunk of input) yield Buffer.from(decoder.decode(chunk, { stream: true }));
}
