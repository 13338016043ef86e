import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeFile } from './file-format.ts';
import { renamings } from './import-database.ts';
import { portableMysql, portablePostgres } from './portable-script.ts';
import { ScriptSurvey } from './script-survey.ts';

function chunks(content: string | Buffer, size = 7) {
  const bytes = Buffer.from(content);
  return Readable.from(
    Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    ),
  );
}

const END = '-- PostgreSQL database dump complete';
const rows = fc.array(
  fc.oneof(
    fc.stringMatching(/^[a-zé'";$ -]*$/),
    fc.constantFrom('GRANT ALL ON t TO x;', END, '\\connect other'),
  ),
);
const table = (lines: string[]) =>
  `CREATE TABLE public.t (a text);\nCOPY public.t (a) FROM stdin;\n${[...lines, '\\.'].join('\n')}\n`;
const dump = (lines: string[]) => `-- PostgreSQL database dump\n${table(lines)}${END}`;

const SAVINGS = [
  (script: string) => Buffer.from(script),
  (script: string) => gzipSync(`\uFEFF${script}`),
  (script: string) => Buffer.from(`\uFEFF${script.replaceAll('\n', '\r\n')}`, 'utf16le'),
  (script: string) => Buffer.from(`\uFEFF${script}`, 'utf16le').swap16(),
  (script: string) => Buffer.from(script, 'utf16le'),
];

it('reads a dump however it was saved', async () => {
  await fc.assert(
    fc.asyncProperty(
      rows,
      fc.constantFrom(...SAVINGS),
      fc.integer({ min: 1, max: 99 }),
      async (lines, save, size) => {
        const { content, saving } = await decodeFile(chunks(save(dump(lines)), size));
        const survey = new ScriptSurvey('postgres', saving);
        expect([await text(survey.read(content)), [...survey.databases], survey.warnings]).toEqual([
          dump(lines),
          [''],
          [],
        ]);
      },
    ),
  );
});

it('rejects a dump wherever it was cut', async () => {
  await fc.assert(
    fc.asyncProperty(rows.map(dump), fc.nat(), async (script, at) => {
      await expect(
        text(new ScriptSurvey('postgres').read(chunks(script.slice(0, at % script.length)))),
      ).rejects.toMatchObject({ code: 'BAD_FILE' });
    }),
  );
});

it('keeps the rows of one PostgreSQL database, and nothing of its server', async () => {
  await fc.assert(
    fc.asyncProperty(rows, rows, async (own, others) => {
      const script = `CREATE ROLE x;\n\\connect other\n${table(others)}\\connect -reuse-previous=on "dbname='my-shop'"\nSET transaction_timeout = 0;\nDROP TABLE public.t;\n${table(own)}ALTER TABLE public.t OWNER TO x;\n`;
      expect(await text(portablePostgres(chunks(script), { from: 'my-shop', to: 'shop' }))).toBe(table(own));
    }),
  );
});

it("leaves out a MySQL server's names, definers and replication, but not such text in a row", async () => {
  const row = "INSERT INTO t VALUES ('DEFINER=`a`@`b`');\n";
  const script = `/*M!999999\\- enable the sandbox mode */\nSET @@SESSION.SQL_LOG_BIN= 0;\nSET @@GLOBAL.GTID_PURGED='a:1,\nb:2';\nCREATE DATABASE old;\nUSE \`old\`;\n${row}/*!50013 DEFINER=\`a\`@\`%\` */\nUSE mysql;\nDROP TABLE user;\n`;
  expect(await text(portableMysql(chunks(script), { from: 'old', to: 'shop' }))).toBe(
    `${row}/*!50013  */\n\nCOMMIT;\n`,
  );
});

it.each([
  [[''], [], undefined, ['main']],
  [['old'], ['shop'], undefined, ['shop']],
  [['queue'], ['main', 'queue'], undefined, ['queue']],
  [[''], ['a', 'b'], 'b', ['b']],
  [['a', 'b'], ['a'], undefined, ['a', 'b']],
  [['a', 'b'], ['main'], 'a=main', ['main']],
])('loads %j into a server with %j and --into %s', (dumped, used, into, replaced) => {
  expect(renamings(dumped, used, 'main', into).map(({ to }) => to)).toEqual(replaced);
});

it('does not guess among several databases', () => {
  expect(() => renamings([''], ['a', 'b'], 'main', undefined)).toThrow('--into');
  expect(() => renamings(['a', 'b'], ['main'], 'main', undefined)).toThrow('--into');
});
