import { buffer } from 'node:stream/consumers';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { adaptAccounts } from './mysql-script.ts';
import { adaptStatements } from './postgres-statements.ts';

async function* inChunks(text: string, size: number) {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const TIMESCALE = 'CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA public;\n';

it('changes PostgreSQL statements, but no row, string, name or function body, wherever the chunks end', async () => {
  const text = fc
    .array(fc.constantFrom(TIMESCALE, 'COPY a.b (c) FROM stdin;\n', '\n', "'", '"', '$$', '--', 'ü', '\\\\'))
    .map((parts) => parts.join(''));
  const unchanged = fc.oneof(
    text.map((each) => `COPY public.t (n) FROM stdin;\n${each}\n\\.\n`),
    text.map((each) => `COMMENT ON TABLE t IS '${each.replaceAll("'", "''")}';\n`),
    text.map((each) => `CREATE TABLE "${each.replaceAll('"', '""')}" ();\n`),
    text.map((each) => `CREATE FUNCTION f() RETURNS int\n    AS $_$${each}$_$;\n`),
    text.map((each) => `-- ${each.replaceAll('\n', ' ')}\n`),
  );
  const property = fc.asyncProperty(
    fc.array(unchanged),
    fc.integer({ min: 1, max: 200 }),
    async (parts, size) => {
      const adapted = adaptStatements(inChunks(parts.join(TIMESCALE), size), {
        hasSearchPath: true,
        isPartial: false,
      });
      expect(String(await buffer(adapted))).toBe(
        parts.join(`${TIMESCALE}SELECT public.timescaledb_pre_restore();\n`),
      );
    },
  );
  await fc.assert(property);
});

it("replaces a missing MySQL plugin and defers the last grants, but not in a routine's body", async () => {
  const account = "CREATE USER `ü`@`%` IDENTIFIED WITH 'mysql_native_password' AS '*AB' REQUIRE NONE;\n";
  const grant = 'GRANT SELECT (`a`, `b`), DELETE ON `shop`.`t` TO `ü`@`%`;\n';
  const body = `-- MySQL dump\n${account}${grant}-- Dump completed on 2026-01-01  3:00:00\n`;
  const property = fc.asyncProperty(fc.integer({ min: 1, max: 400 }), async (size) => {
    const seen: string[] = [];
    const receiver = {
      onGrant: (each: string) => seen.push(each.replace(/ ON.*/, '')),
      onLostPassword: (each: string) => seen.push(each),
    };
    const adapted = String(await buffer(adaptAccounts(inChunks(account + body + grant, size), [], receiver)));
    expect(adapted.replace(/BY '.{32}'/, 'BY …')).toBe(
      `CREATE USER \`ü\`@\`%\` IDENTIFIED BY … REQUIRE NONE;\n${body}`,
    );
    expect(seen).toEqual(['`ü`@`%`', 'GRANT SELECT (`a`)', 'GRANT SELECT (`b`)', 'GRANT DELETE']);
  });
  await fc.assert(property);
});
