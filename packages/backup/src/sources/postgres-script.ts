/** Changes to the script of pg_dumpall while it is loaded. */

/**
 * Adapts the start of a dump to a server that already has roles, so that any error can stop the load. The databases,
 * from the first `\connect` on, pass unchanged.
 *
 * @param roles quoted as in SQL. The first is the login, which keeps its present password.
 */
export async function* withExistingRoles(
  dump: AsyncIterable<Buffer>,
  roles: readonly string[],
): AsyncGenerator<Buffer> {
  // Latin-1 preserves the bytes of any encoding.
  const names = roles.map((role) => Buffer.from(role).toString('latin1'));
  const omitted = [
    'DROP ROLE IF EXISTS ',
    `ALTER ROLE ${names[0]} WITH `,
    ...names.map((name) => `CREATE ROLE ${name};`),
  ];
  const adapted = (line: string) => {
    if (omitted.some((start) => line.startsWith(start))) return '';
    // Since version 16, whose dumps specify INHERIT, a grantor needs the ADMIN option.
    return / INHERIT (TRUE|FALSE)/.test(line) ? line : line.replace(/^(GRANT .+) GRANTED BY .+;$/, '$1;');
  };
  let start: string | undefined = '';
  for await (const chunk of dump) {
    if (start === undefined) {
      yield chunk;
      continue;
    }
    start += chunk.toString('latin1');
    const end: number = start.indexOf('\n\\connect ');
    if (end < 0) continue;
    yield Buffer.from(start.slice(0, end).split('\n').map(adapted).join('\n') + start.slice(end), 'latin1');
    start = undefined;
  }
  if (start !== undefined) throw new Error('the dump contains no database');
}

/** The preceding lines distinguish the statement from a row. */
const DROP = '\nSET row_security = off;\n\nDROP DATABASE postgres;';

/** Background workers such as that of pg_cron stay connected to the database `postgres`, which the script drops. */
export async function* withForcedDrop(dump: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let before = Buffer.alloc(0);
  for await (const chunk of dump) {
    const window = Buffer.concat([before, chunk]);
    const at = window.indexOf(DROP);
    const semicolon = at + DROP.length - 1 - before.length;
    yield* at < 0
      ? [chunk]
      : [chunk.subarray(0, semicolon), Buffer.from(' (FORCE)'), chunk.subarray(semicolon)];
    before = window.subarray(1 - DROP.length);
  }
}
