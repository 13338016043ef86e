import type { BackupConfig } from '@rollcall/backup';
import { type ContainerOptions, MARIADB, POSTGRES, ResticServer, Stage, until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { BUSYBOX, PROGRAM, Program, shell, withProgram } from './program.ts';

type Kind = 'postgres' | 'mysql';

const INIT = '/docker-entrypoint-initdb.d/init.sql';
const LEDGER = 'CREATE TABLE credit (n int); CREATE TABLE debit (n int);';
const TRANSFER = 'BEGIN; INSERT INTO credit VALUES (1); INSERT INTO debit VALUES (1); COMMIT;';
const BALANCE = 'SELECT (SELECT sum(n) FROM credit) - (SELECT sum(n) FROM debit)';
const CLIENTS = {
  postgres: 'PGPASSWORD=$3 psql -qAt -v ON_ERROR_STOP=1 -h $1 -U "$2" shop',
  mysql: 'mariadb -N --default-character-set=utf8mb4 -h $1 -u "$2" --password="$3" shop',
};

let shared: Stage;
let stage: Stage;
let repository: BackupConfig['repository'];
let images: Record<Kind, string>;

beforeAll(async () => {
  [shared, stage] = [await Stage.open('backup-databases'), await Stage.open('backup-database')];
  const server = await ResticServer.start(shared);
  repository = { location: server.url(), password: server.password };
  await (await Program.start(stage, { repository })).run('verify');
  images = {
    postgres: await shared.image('postgres', withProgram(POSTGRES)),
    mysql: await shared.image('mariadb', withProgram(MARIADB)),
  };
});
afterEach(() => stage.close());
afterAll(() => shared.close());

/** Starts a database, and the program with the same environment. */
async function start(app: string, kind: Kind, login: readonly string[], given: Partial<ContainerOptions>) {
  const options = { image: images[kind], ...given };
  const server = await stage.run(options);
  const config = { app, repository, source: { kind, host: server.address } };
  const node = await Program.start(stage, config, { ...options, network: `container:${server.id}` });
  const sql = (text: string, as = login) =>
    shell(server, `${CLIENTS[kind]} <<< "$4"`, server.address, ...as, text);
  return {
    node,
    sql,
    ready: () => until('the database to start', () => sql('SELECT 1')),
    async backUpUnderWrites() {
      const script = `until test -e /tmp/stop; do echo "${TRANSFER}"; sleep 0.005; done | ${CLIENTS[kind]}`;
      const writer = shell(server, script, server.address, ...login);
      const committed = await until(
        'a commit',
        async () => Number(await sql('SELECT count(*) FROM debit')) || undefined,
      );
      const result = await node.run('backup');
      await Promise.all([writer, shell(server, 'touch /tmp/stop')]);
      return { ...result, committed };
    },
    async restore(id: string) {
      await node.run('fetch', id, '/to');
      return (await node.run('load', '/to')).summary;
    },
  };
}

it('restores all of PostgreSQL over init scripts, with a custom user whose password has changed', async () => {
  const startWith = (password: string) =>
    start('postgres', 'postgres', ['Shop-Owner', password], {
      env: { POSTGRES_USER: 'Shop-Owner', POSTGRES_DB: 'shop', POSTGRES_PASSWORD_FILE: '/password' },
      files: {
        '/password': `${password}\n`,
        [INIT]: `${LEDGER} CREATE ROLE reading; CREATE DATABASE retired;`,
      },
    });
  const live = await startWith('before');
  await live.ready();
  await live.sql(`DROP DATABASE retired; CREATE DATABASE "a=b 'ü"; ALTER DATABASE postgres SET work_mem = '7MB';
    CREATE USER analyst PASSWORD 'charts' IN ROLE reading; CREATE TABLE notes AS SELECT 'CREATE ROLE reading;🛒' t;
    GRANT SELECT ON notes TO reading; \\connect -reuse-previous=on "dbname='a=b \\'ü'"\nCREATE TABLE "x|y" AS SELECT 1`);
  const { snapshot, committed } = await live.backUpUnderWrites();

  const { sql, restore, node } = await startWith(`it's $ new`);
  expect(await restore(snapshot.id)).toBe('4 tables in 2 databases, 4 with rows');
  expect(await sql(BALANCE)).toBe('0');
  expect(Number(await sql('SELECT count(*) FROM debit'))).toBeGreaterThanOrEqual(committed);
  expect(await sql('TABLE notes', ['analyst', 'charts'])).toBe('CREATE ROLE reading;🛒');
  expect(await sql(`SELECT count(*) FROM pg_database WHERE datname = 'retired'`)).toBe('0');
  expect(await sql('\\connect postgres\nSHOW work_mem')).toBe('7MB');

  await node.shell(`sed -i 's/^CREATE TABLE public.notes/CREATE EXTENSION absent; &/' /to/db.sql`);
  await expect(node.run('load', '/to')).rejects.toThrow(/LOAD_FAILED.*"absent"/s);
  await live.sql('TRUNCATE credit, debit, notes');
  await expect(live.node.backUp()).rejects.toThrow('BECAME_EMPTY');
  await live.node.shell('echo wrong > /password');
  await expect(live.node.backUp()).rejects.toThrow(/DUMP_FAILED.*authentication failed/s);
});

it('restores all of MariaDB over init scripts, with passwords that have changed', async () => {
  const startWith = (password: string) =>
    start('mariadb', 'mysql', ['root', password], {
      env: {
        MARIADB_ROOT_PASSWORD_FILE: '/password',
        MYSQL_DATABASE: 'shop',
        MYSQL_USER: 'app',
        MYSQL_PASSWORD: password,
      },
      files: { '/password': `${password}\n`, [INIT]: `${LEDGER} CREATE TABLE retired (n int);` },
    });
  const live = await startWith('before');
  await live.ready();
  await live.sql(`DROP TABLE retired; CREATE DATABASE \`-a 'ü\`; CREATE TABLE \`-a 'ü\`.old (n int) ENGINE MyISAM;
    CREATE TABLE notes (t text, raw blob) CHARSET utf8mb4; INSERT INTO notes VALUES ('🛒', 0x000D0A1AFF5C27);
    CREATE DEFINER = app FUNCTION twice(n int) RETURNS int DETERMINISTIC RETURN n * 2;
    CREATE DEFINER = app VIEW doubled AS SELECT twice(21);
    CREATE TRIGGER noted BEFORE INSERT ON notes FOR EACH ROW SET NEW.t = 'triggered';
    CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 0;
    CREATE ROLE reading; GRANT SELECT ON notes TO reading; GRANT SELECT ON credit TO PUBLIC;
    CREATE USER analyst IDENTIFIED BY 'charts'; GRANT reading TO analyst; SET DEFAULT ROLE reading FOR analyst`);
  const { snapshot, warnings, committed } = await live.backUpUnderWrites();
  expect(warnings).toEqual([expect.stringContaining('1 MyISAM')]);

  const password = `it's \\ new`;
  const { sql, restore, node } = await startWith(password);
  expect(await restore(snapshot.id)).toBe('4 tables in 2 databases, 3 with rows');
  expect(await sql(BALANCE)).toBe('0');
  expect(Number(await sql('SELECT count(*) FROM debit'))).toBeGreaterThanOrEqual(committed);
  expect(await sql('SELECT t, hex(raw) FROM notes', ['analyst', 'charts'])).toBe('🛒\t000D0A1AFF5C27');
  expect(await sql('SELECT * FROM doubled; SHOW TRIGGERS; SHOW EVENTS', ['app', password])).toMatch(
    /^42\nnoted.*\nshop\tnightly/,
  );

  await node.shell(`sed -i 's/^INSERT INTO .notes./INSERT INTO absent/' /to/db.sql`);
  await expect(node.run('load', '/to')).rejects.toThrow(/LOAD_FAILED.*absent/s);
  await live.node.shell('echo wrong > /password');
  await expect(live.node.backUp()).rejects.toThrow(/DUMP_FAILED.*Access denied/s);
});

it("uses the app's user if MariaDB has a random root password", async () => {
  const env = {
    MARIADB_RANDOM_ROOT_PASSWORD: '1',
    MARIADB_DATABASE: 'shop',
    MARIADB_USER: 'app',
    MARIADB_PASSWORD: 'secret',
  };
  const { ready, sql, node, restore } = await start('random', 'mysql', ['app', 'secret'], { env });
  await ready();
  await sql(`${LEDGER} ${TRANSFER} CREATE PROCEDURE balance() ${BALANCE}`);
  const id = await node.backUp();
  await sql('TRUNCATE credit; TRUNCATE debit');
  await expect(node.backUp()).rejects.toThrow('BECAME_EMPTY');
  await restore(id);
  expect(await sql('CALL balance()')).toBe('0');
});

it('needs no more memory for a dump of 1 GB than for one of 100 MB', async () => {
  const env = { POSTGRES_HOST_AUTH_METHOD: 'trust', POSTGRES_DB: 'shop' };
  const { ready, sql, node } = await start('large', 'postgres', ['postgres', ''], { env });
  await ready();
  await sql('CREATE UNLOGGED TABLE ballast (t text)');
  // This samples the private memory of all processes in the container, in KiB.
  const sample = `cat /proc/[0-9]*/status | ${BUSYBOX} awk '/^RssAnon/ { sum += $2 } END { print sum }'`;
  const peak = async (args: string) => {
    const samples = await node.shell(
      `${PROGRAM} ${args} >&2 & while kill -0 $!; do ${sample}; sleep 0.25; done; wait $!`,
    );
    return Math.round(Math.max(...samples.split('\n').map(Number)) / 1024);
  };
  const measure = async (megabytes: number) => {
    // The rows hardly compress, so that even the small dump has a pack for each of restic's five connections.
    await sql(`TRUNCATE ballast;
      CREATE TEMP TABLE ten_megabytes AS SELECT string_agg(encode(sha512(int4send(n)), 'base64'), '') AS t
      FROM generate_series(0, 119999) n GROUP BY n / 12;
      ${'INSERT INTO ballast SELECT random()::text || t FROM ten_megabytes;'.repeat(megabytes / 10)}`);
    const backup = await peak('backup');
    const [snapshot] = (await node.run('list')).snapshots;
    expect(snapshot?.bytes).toBeGreaterThan(megabytes * 1e6);
    const peaks = { backup, fetch: await peak(`fetch ${snapshot?.id} /to`), load: await peak('load /to') };
    console.log(`Peak memory in MiB for ${megabytes} MB:`, peaks);
    return peaks;
  };
  const [small, large] = [await measure(100), await measure(1000)];
  for (const step of ['backup', 'fetch', 'load'] as const)
    expect(large[step], step).toBeLessThan(small[step] + 100);
}, 1_500_000);
