/** Databases whose dumps do not load as they are. Each backup here also passes its restore test. */
import { MARIADB, POSTGRES, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Program, shell, withProgram } from './program.ts';

const CLIENTS = {
  postgres: 'psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -U postgres',
  mysql: 'mariadb -N -h 127.0.0.1 -u $2 --password=secret shop',
};
const SHOP = { MARIADB_DATABASE: 'shop', MARIADB_USER: 'app', MARIADB_PASSWORD: 'secret' };

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('difficult-dumps');
});
afterAll(() => stage.close());

async function start(kind: keyof typeof CLIENTS, env: Record<string, string>, init = '') {
  const image = await stage.image(kind, withProgram(kind === 'postgres' ? POSTGRES : MARIADB));
  const options = { image, env, files: { '/docker-entrypoint-initdb.d/init.sql': init } };
  const server = await stage.run(options);
  const config = {
    repository: { location: '/backups', password: 'repository' },
    source: { kind, host: '127.0.0.1' },
    restoreTest: 'weekly',
  } as const;
  const node = await Program.start(stage, config, { ...options, network: `container:${server.id}` });
  const sql = (text: string, user = 'app') => shell(server, `${CLIENTS[kind]} <<< "$1"`, text, user);
  await Promise.all([node.run('verify'), until('the database to start', () => sql('SELECT 1'))]);
  return { node, sql };
}

it('loads PostgreSQL functions that rely on the search path, and connects nowhere in the test', async () => {
  const { node, sql } = await start('postgres', { POSTGRES_HOST_AUTH_METHOD: 'trust' });
  await sql(`create extension unaccent; create function f(text) returns text language sql immutable as 'select unaccent($1)';
    create table t(n text, s text generated always as (f(n)) stored);
    insert into t values ('é'), ('CREATE SCHEMA x;'), ('DROP TABLE public.calls;');
    create extension dblink; create unlogged table calls(n int);
    create materialized view remote as select dblink_exec('host=127.0.0.1 user=postgres', 'insert into calls values (1)')`);
  await node.run('fetch', await node.backUp(), '/to');
  expect(await sql('select count(*) from calls')).toBe('1');
  await sql('truncate t');
  await node.run('load', '/to');
  expect(await sql('select s from t')).toBe('e\nCREATE SCHEMA x;\nDROP TABLE public.calls;');
  expect(await node.shell('cat /rollcall/state/record.json')).toMatch(/2 tables in 1 database.* 4 of 4 rows/);
  expect((await node.run('compare', '/to')).summary).toBe('the server has 4 of 4 rows');
  await sql('truncate t, calls');
  await expect(node.run('compare', '/to')).rejects.toThrow(/DATA_LOST.*0 of 4 rows/);

  // The rows of a table that cannot be created must not run as SQL.
  await node.shell("sed -i 's/^    n text,/    n absent,/' /to/db.sql");
  await expect(node.run('load', '/to')).rejects.toThrow('LOAD_FAILED');
  const { omitted } = await node.run('load', '/to', '--partial');
  expect(omitted?.join('\n')).toMatch(/"absent" does not exist.*public\.t, whose rows are loaded as text/s);
  expect(await sql("select count(*), to_regclass('calls') from t")).toBe('3|calls');
});

it('loads MariaDB grants on what was dropped later, and runs no event in the test', async () => {
  const { node, sql } = await start('mysql', { ...SHOP, MARIADB_ROOT_PASSWORD: 'secret' });
  await sql(
    `CREATE TABLE gone (n int); CREATE TABLE notes (a int, b int); INSERT INTO notes VALUES (1, 2);
    CREATE USER analyst IDENTIFIED BY 'secret'; GRANT SELECT ON gone TO analyst; GRANT SELECT (a, b) ON notes TO analyst;
    CREATE TABLE sessions ENGINE=MEMORY SELECT * FROM seq_1_to_9;
    DROP TABLE gone; ALTER TABLE notes DROP b; CREATE EVENT wipe ON SCHEDULE EVERY 1 SECOND DO DELETE FROM notes`,
    'root',
  );
  await node.run('fetch', await node.backUp(), '/to');
  expect((await node.run('load', '/to')).omitted?.sort()).toEqual([
    expect.stringContaining('shop.gone'),
    expect.stringContaining("'b'"),
  ]);
  expect(await sql('SELECT a FROM notes', 'analyst')).toBe('1');
  expect(await node.shell('cat /rollcall/state/record.json')).toMatch(/2 with rows.* 1 of 1 row/);

  await node.shell("sed -i 's/^LOCK TABLES .notes./DO absent(); &/' /to/db.sql");
  await expect(node.run('load', '/to')).rejects.toThrow('LOAD_FAILED');
  expect((await node.run('load', '/to', '--partial')).omitted?.join()).toContain('absent');
  expect(await sql('SELECT a FROM notes')).toBe('1');
});

it("backs up MariaDB with a random root password and a routine of root's", async () => {
  // MySQL, and MariaDB before 11.3, have no such privilege.
  const init = `CREATE FUNCTION twice(n int) RETURNS int DETERMINISTIC RETURN 2 * n; REVOKE SHOW CREATE ROUTINE ON shop.* FROM app;
    CREATE USER reporter; GRANT SELECT ON shop.* TO reporter; CREATE TABLE s (n int); CREATE DEFINER = reporter VIEW r AS SELECT n FROM s;`;
  const live = await start('mysql', { ...SHOP, MARIADB_RANDOM_ROOT_PASSWORD: '1' }, init);
  await live.sql(
    "CREATE TABLE t AS SELECT 21 n; CREATE VIEW v AS SELECT twice(n) FROM t; CREATE PROCEDURE own()\nSELECT 'a\\\\b'",
  );
  const { snapshot, warnings } = await live.node.run('backup');
  expect(warnings).toEqual([expect.stringContaining('FUNCTION `shop`.`twice` is not saved')]);
  await live.node.run('fetch', snapshot.id, '/to');

  // A restore chooses root's password.
  const { node, sql } = await start('mysql', { ...SHOP, MARIADB_ROOT_PASSWORD: 'secret' }, init);
  await node.container.writeFiles({ '/to/db.sql': `${await live.node.shell('cat /to/db.sql')}\n` });
  expect((await node.run('load', '/to')).omitted).toEqual([]);
  expect(await sql('SELECT * FROM v; CALL own()')).toBe('42\na\\\\b');
});
