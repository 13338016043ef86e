import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { decodeText, readIfPresent, writeIfChanged } from './files.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'templating-'));
});
afterEach(() => rm(directory, { recursive: true }));

it('writes a file that is not there, for all to read', async () => {
  const path = join(directory, 'a');
  expect(await writeIfChanged(path, 'text')).toBe(true);
  expect(await readIfPresent(path)).toBe('text');
  expect((await stat(path)).mode & 0o777).toBe(0o644);
});

it('a new file gets the mode that is given', async () => {
  const path = join(directory, 'a');
  await writeIfChanged(path, 'text', { mode: 0o600 });
  expect((await stat(path)).mode & 0o777).toBe(0o600);
});

it('does not write a file that has the same text', async () => {
  const path = join(directory, 'a');
  await writeIfChanged(path, 'text');
  const before = await stat(path);
  expect(await writeIfChanged(path, 'text')).toBe(false);
  expect((await stat(path)).ino).toBe(before.ino);
});

it.each([true, false])('replaces a file in one step and keeps its mode: durable %s', async (durable) => {
  const path = join(directory, 'a');
  await writeFile(path, 'old');
  await chmod(path, 0o600);
  const before = await stat(path);
  expect(await writeIfChanged(path, 'new', { durable })).toBe(true);
  const after = await stat(path);
  expect(after.mode & 0o777).toBe(0o600);
  expect(after.ino).not.toBe(before.ino);
  expect(await readdir(directory)).toEqual(['a']);
});

it('a failure changes nothing, and leaves no temporary file', async () => {
  const path = join(directory, 'a');
  // A directory cannot be replaced by a file.
  await mkdir(path);
  await writeFile(join(path, 'inside'), 'old');
  await expect(writeIfChanged(path, 'new')).rejects.toMatchObject({ code: 'FILE_NOT_WRITTEN', path });
  expect(await readdir(directory)).toEqual(['a']);
  expect(await readFile(join(path, 'inside'), 'utf8')).toBe('old');
});

it('names the directory that is missing', async () => {
  const path = join(directory, 'nowhere', 'a');
  await expect(writeIfChanged(path, 'new')).rejects.toThrow(path);
});

it('a missing file is undefined, one that cannot be read is an error', async () => {
  expect(await readIfPresent(join(directory, 'a'))).toBeUndefined();
  await expect(readIfPresent(directory)).rejects.toMatchObject({ code: 'FILE_NOT_READ', path: directory });
});

const TEXT = 'backend web\n  # für Zoë ✓\n  {{> servers}}\n';
const windows = TEXT.replaceAll('\n', '\r\n');
const littleEndian = (text: string) => Buffer.from(text, 'utf16le');

it.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['the line ends of Windows', Buffer.from(windows)],
  ['those of old Macs', Buffer.from(TEXT.replaceAll('\n', '\r'))],
  ['UTF-16 with a mark', littleEndian(`\uFEFF${windows}`)],
  ['UTF-16 without one', littleEndian(TEXT)],
  ['big-endian UTF-16 with a mark', littleEndian(`\uFEFF${TEXT}`).swap16()],
  ['big-endian UTF-16 without one', littleEndian(TEXT).swap16()],
])('%s is the same text', (_, bytes) => {
  expect(decodeText(bytes, 'my.hbs')).toBe(TEXT);
});

it('a legacy code page is rejected with the line number and advice', () => {
  const bytes = Buffer.from('backend web\r\n  # für Zoë\r\n', 'latin1');
  expect(() => decodeText(bytes, '/etc/my.hbs')).toThrow(
    '/etc/my.hbs was not read: line 2 is not valid UTF-8. Save it as UTF-8.',
  );
});

it('an empty file is an empty text', () => {
  expect(decodeText(Buffer.alloc(0), 'my.hbs')).toBe('');
});

it('decodes any text in each encoding and with each line ending that editors use', () => {
  const lines = fc.array(
    fc.string({ unit: 'grapheme' }).map((line) => `#${line}`),
    { minLength: 1 },
  );
  const encodings = fc.constantFrom(
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(text, 'utf16le'),
    (text: string) => Buffer.from(text, 'utf16le').swap16(),
  );
  fc.assert(
    fc.property(
      lines,
      encodings,
      fc.constantFrom('', '\ufeff'),
      fc.constantFrom('\n', '\r\n', '\r'),
      (content, encode, bom, ending) => {
        expect(decodeText(encode(bom + content.join(ending)), 'a.hbs')).toBe(content.join('\n'));
      },
    ),
  );
});
