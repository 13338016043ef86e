import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { keysInReport, measureCustom } from './custom-measure.ts';
import { mysqlRows, postgresRows } from './dump-rows.ts';

const WIDE = Array.from({ length: 400 }, (_, at) => `column${at}`).join(', ');
const POSTGRES = `CREATE TABLE public.notes (
    text text
);
COPY public.notes (text) FROM stdin;
Zoë

COPY public.other (text) FROM stdin;
\\\\.
\\.

COPY public.empty (text) FROM stdin;
\\.
COPY public.wide (${WIDE}) FROM stdin;
${'1\t'.repeat(2000)}
\\.
ALTER TABLE public.notes OWNER TO app;
`;
const MYSQL = `CREATE TABLE \`sessions\` (
  \`n\` int
) ENGINE=MEMORY DEFAULT CHARSET=utf8mb4;
INSERT INTO \`sessions\` VALUES (1),(2);
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;
INSERT INTO \`of_mysql\` VALUES ${Array.from({ length: 500 }, (_, at) => `(${at},'Zoë')`).join()};
INSERT INTO \`of_mariadb\` VALUES
(1,'a'),
(2,'b');
INSERT INTO \`wide\` (${WIDE}) VALUES (1),(2);
UNLOCK TABLES;
`;

function inChunks(content: Buffer, size: number) {
  const count = Math.ceil(content.length / size);
  return Readable.from(
    Array.from({ length: count }, (_, at) => content.subarray(at * size, (at + 1) * size)),
  );
}

it.each([
  ['PostgreSQL', postgresRows, POSTGRES, 5],
  ['MySQL', mysqlRows, MYSQL, 504],
])('counts the rows of %s, wherever the chunks are split', async (_, count, dump, row) => {
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 3000 }), async (size) => {
      expect(await count(inChunks(Buffer.from(dump), size))).toEqual({ row });
    }),
    { numRuns: 30 },
  );
});

it('counts the bytes of any custom dump, with or without gzip', async () => {
  const options = { signal: new AbortController().signal, failure: 'DUMP_FAILED' } as const;
  await fc.assert(
    fc.asyncProperty(fc.string({ size: 'large' }), fc.integer({ min: 1, max: 99 }), async (text, size) => {
      for (const content of [Buffer.from(text), gzipSync(text)])
        expect(await measureCustom(inChunks(content, size), '', options)).toEqual({ byte: text.length });
    }),
  );
});

it.each([
  [['[info] 7 keys read', '[info] 2 expires', '[info] 1 already expired', '[info] 2 subexpires'], { key: 4 }],
  [['[info] 7 keys read', '[info] 1 already expired', '[info] 0 functions'], { key: 6 }],
  [["[offset 26] AUX FIELD note = '[info] 7 keys read'"], {}],
])('reads the keys from the report %j', (report, measure) => {
  expect(keysInReport(report)).toEqual(measure);
});
