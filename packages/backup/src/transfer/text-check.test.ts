import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeFile } from './file-format.ts';
import { type Dialect, ScriptSurvey } from './script-survey.ts';

async function read(file: Buffer, dialect: Dialect = 'postgres'): Promise<Buffer> {
  const { content, saving } = await decodeFile(Readable.from([file]));
  return await buffer(new ScriptSurvey(dialect, saving).read(content));
}

const postgres = (rows: string, encoding = 'UTF8') =>
  `SET client_encoding = '${encoding}';\nCREATE TABLE t (a text);\nCOPY t (a) FROM stdin;\n${rows}\n\\.\n`;
const mysql = (type: string, value: Buffer, encoding = 'utf8mb4') =>
  Buffer.concat([
    Buffer.from(`/*!40101 SET NAMES ${encoding} */;\n/*!40101 SET character_set_client = utf8 */;\n`),
    Buffer.from(
      `CREATE TABLE t (\n  a ${type}\n);\n/*!40101 SET character_set_client = @saved_cs_client */;\n`,
    ),
    Buffer.from(
      `INSERT INTO t VALUES ('${value.toString('latin1').replace(/[\0\n\r'\\]/g, '.')}');\n`,
      'latin1',
    ),
  ]);

const withCrlf = (text: string) => text.replaceAll('\n', '\r\n');
const asUtf16 = (text: string) => Buffer.from(`\uFEFF${withCrlf(text)}`, 'utf16le');
const asUtf8 = (text: string) => Buffer.from(withCrlf(text));
const withBom = (text: string) => asUtf8(`\uFEFF${text}`);
const SAVINGS = [asUtf16, asUtf8, withBom];
/** iconv's tables are independent of ours. */
const misread = (input: string | Buffer, page: number) =>
  execFileSync('iconv', ['-c', '-f', `CP${page}`, '-t', 'UTF-8'], { input }).toString();

it("names the cause and the remedy for a dump that PowerShell's > wrote", async () => {
  await expect(read(asUtf16(postgres('Zo├½')))).rejects.toThrow(
    /code page 437.*PowerShell.*"├½" instead of "ë".*pg_dump --file/,
  );
});

it.each([
  [437, 'It’s'],
  [437, '🍊'],
  [437, '李明'],
  [850, 'Straße für 5 €'],
  [852, 'Łódź těžký'],
  [866, 'Привет'],
  [737, 'Αθήνα'],
  [775, 'Šiauliai'],
  [855, 'Београд'],
  [857, 'İzmir'],
  [862, 'שלום'],
  [932, 'こんにちは'],
  [936, '你好世界'],
])('rejects text that was decoded with code page %i: %s', async (page, text) => {
  for (const save of SAVINGS)
    await expect(read(save(postgres(misread(`${text} `, page))))).rejects.toThrow('decoded with code page');
});

it("rejects an ANSI code page's garbled text only in a file that was encoded again", async () => {
  const script = postgres(misread('Zoë’s', 1252));
  await expect(read(asUtf16(script))).rejects.toThrow('code page 1252');
  expect(String(await read(asUtf8(script)))).toBe(script);
});

it('rejects any Latin text that was decoded with a western code page', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.stringMatching(/^[a-z ’€]*[À-ž][a-zÀ-ž “”]*$/),
      fc.constantFrom(437, 850, 852),
      fc.constantFrom(...SAVINGS),
      async (text, page, save) => {
        await expect(read(save(postgres(misread(text, page))))).rejects.toThrow('code page');
      },
    ),
  );
});

it('keeps correct text, even next to text that the database has garbled', async () => {
  const texts = ['Zoë', 'těžký', 'SUÍÇA', 'так', 'малина', 'NESTLÉ®', '┌─┐', '联通', '東京', '🍊', '\uFFFD'];
  await fc.assert(
    fc.asyncProperty(
      fc.subarray([...texts, 'Zoë Zo├½', 'Zoë ZoÃ«', 'SET NAMES latin1;', '\x02°']),
      fc.constantFrom(...SAVINGS),
      async (rows, save) => {
        const script = postgres(rows.join('\n'));
        expect(String(await read(save(script)))).toBe(script);
      },
    ),
    { examples: texts.map((text) => [[text], asUtf16]) },
  );
});

it('takes a dump in UTF-8 with LF as it is', async () => {
  expect(String(await read(Buffer.from(postgres('Zo├½'))))).toBe(postgres('Zo├½'));
});

it('rejects binary values that were decoded, and keeps those that were not', async () => {
  const dump = mysql('blob', createHash('sha512').digest());
  for (const save of SAVINGS)
    for (const decoded of [misread(dump, 437), misread(dump, 850), dump.toString()])
      await expect(read(save(decoded), 'mysql')).rejects.toThrow('binary values were saved as text');
  expect(await read(Buffer.from(withCrlf(dump.toString('latin1')), 'latin1'), 'mysql')).toEqual(dump);
});

it('rejects a dump that declares another encoding than it has', async () => {
  const latin1 = Buffer.from('Zoë', 'latin1');
  await expect(read(asUtf16(postgres('Zoë', 'WIN1252')))).rejects.toThrow('declares the encoding WIN1252');
  await expect(read(mysql('text', latin1), 'mysql')).rejects.toThrow('line 7 is not valid UTF-8');
  for (const dump of [mysql('text', latin1, 'latin1'), mysql('text', Buffer.from('eda0bdedb880', 'hex'))])
    expect(await read(dump, 'mysql')).toEqual(dump);
});

it.each([Buffer.from('PGDMP\x01\x0e\0'), gzipSync(postgres(''))])(
  'names the cause for a binary file that was saved as text (%#)',
  async (file) => {
    for (const save of [asUtf16, withBom])
      await expect(read(save(misread(file, 437)))).rejects.toThrow(/it is binary.*PowerShell.*--file/);
  },
);

it('rejects UTF-16 that stops within a character', async () => {
  await expect(read(asUtf16(postgres('')).subarray(0, -1))).rejects.toThrow('not valid UTF-16');
});
