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
/** Without a byte-order mark, the first characters are assumed to be ASCII. */
const UTF_16 = { 'utf-16le': /^(\xff\xfe|([^\0]\0){4})/, 'utf-16be': /^(\xfe\xff|(\0[^\0]){4})/ };

/** The signs that a program on Windows has saved a script. No dump program writes the first two. */
export type Saving = 'UTF-16' | 'UTF-8 with a BOM' | 'CRLF';

export interface DecodedFile {
  readonly format: Format;
  readonly content: Bytes;
  readonly saving?: Saving;
}

export const DUMP_AGAIN =
  "Dump it again with the program's own option for the output, such as `pg_dump --file` or `mysqldump --result-file`, or redirect it in cmd.exe or WSL";

export const truncated = (reason: string) =>
  new BackupError('BAD_FILE', `it is truncated or damaged: ${reason}`);

/** Removes any layers of gzip. A script comes without a BOM, as UTF-8 if it was UTF-16, and with LF. */
export async function decodeFile(input: Bytes): Promise<DecodedFile> {
  const { head, rest } = await peek(input);
  const start = head.toString('latin1', 0, HEAD_BYTES);
  const content = prefixed(head, rest);
  if (start === '') throw new BackupError('BAD_FILE', 'it is empty');
  if (start.startsWith('\x1f\x8b')) return await decodeFile(gunzipped(content));
  if (/^(PGDMP|toc\.dat\0)/.test(start)) return { format: 'archive', content };
  if (start.startsWith('SQLite format 3\0')) return { format: 'sqlite', content };
  if (start.startsWith('ustar', 257)) return { format: 'tar', content };
  if (start.startsWith('\xef\xbb\xbf'))
    return await decodeSaved(prefixed(head.subarray(3), rest), 'UTF-8 with a BOM');
  const encoding = Object.entries(UTF_16).find(([, pattern]) => pattern.test(start))?.[0];
  if (encoding) return await decodeSaved(asUtf8(content, encoding), 'UTF-16');
  const compression = Object.entries(COMPRESSIONS).find(([, mark]) => start.startsWith(mark))?.[0];
  if (compression)
    throw new BackupError('BAD_FILE', `it is compressed with ${compression}. Unpack it, or use gzip`);
  const hasCrlf = /^[^\n]*\r\n/.test(start);
  const withLf = (line: string) => (line.endsWith('\r\n') ? `${line.slice(0, -2)}\n` : line);
  return {
    format: 'sql',
    content,
    ...(hasCrlf && { content: rewriteLines(content, withLf), saving: 'CRLF' }),
  };
}

async function decodeSaved(text: Bytes, saving: Saving): Promise<DecodedFile> {
  const { head, rest } = await peek(text);
  const { format, content } = await decodeFile(prefixed(head, rest));
  // Only the first byte of gzip's signature survives.
  if (format === 'sql' && head[0] !== 0x1f) return { format, content, saving };
  throw new BackupError(
    'BAD_FILE',
    `it is binary, but was saved as ${saving}, as by PowerShell's \`>\`, which has damaged it. ${DUMP_AGAIN}`,
  );
}

export async function peek(input: Bytes): Promise<{ head: Buffer; rest: Bytes }> {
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
  const decoder = new TextDecoder(encoding, { fatal: true });
  try {
    for await (const chunk of input) yield Buffer.from(decoder.decode(chunk, { stream: true }));
    decoder.decode();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw code === 'ERR_ENCODING_INVALID_ENCODED_DATA' ? truncated('it is not valid UTF-16') : error;
  }
}
