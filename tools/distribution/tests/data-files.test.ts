/** Moves data between this machine and an app without backups. The tests build on each other. */

import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { MARIADB, POSTGRES, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

let app: SmallApp;
let write: (keys?: object) => Promise<void>;

const run = (line: string) => app.terminal.run(line);
const inside = (service: string) => `docker exec $(docker ps -q --filter name=^${app.name}-${service})`;
const psql = (database: string, ...queries: string[]) =>
  run(
    `${inside('db')} psql -U postgres -Atq -d ${database} ${queries.map((each) => `-c "${each}"`).join(' ')}`,
  );
const mysql = (query: string) => run(`${inside('my')} mariadb -uroot -proot-secret -N -e "${query}"`);
const sqlite = (file: string, query: string) =>
  run(
    `docker run --rm -u 0 -v ${app.name}_files:/data -v $PWD:/here --entrypoint sqlite3 rollcall/backup ${file} "${query}"`,
  );
const restore = (line: string) => app.rollcall(`restore ${line} --yes --ready-limit 300`);
const SUCCESS = /exit 0\n$/;

beforeAll(async () => {
  app = await openSmallApp('files');
  const [postgres, mariadb] = await Promise.all([
    app.stage.image('postgres', POSTGRES),
    app.stage.image('mariadb', MARIADB),
  ]);
  const services = {
    web: { image: app.image, volumes: ['files:/data'], 'x-rollcall': { route: '/' } },
    db: {
      image: postgres,
      environment: { POSTGRES_PASSWORD: 'db-secret', POSTGRES_DB: 'shop' },
      volumes: ['db:/var/lib/postgresql/data'],
      networks: ['back'],
    },
    my: {
      image: mariadb,
      environment: { MARIADB_ROOT_PASSWORD: 'root-secret', MARIADB_DATABASE: 'shop' },
      volumes: ['my:/var/lib/mysql'],
    },
  };
  write = (keys) =>
    app.write(
      { services, volumes: { files: {}, db: {}, my: {} }, networks: { back: { internal: true } } },
      keys,
    );
  await write();
  expect(await app.rollcall('deploy --watch 0 --ready-limit 300')).toMatch(SUCCESS);
  await psql(
    'postgres',
    'CREATE ROLE provider',
    'CREATE ROLE app',
    'CREATE DATABASE d8x OWNER provider',
    'CREATE DATABASE queue',
  );
  await psql(
    'd8x',
    "CREATE EXTENSION citext; CREATE TABLE notes AS SELECT 'día ' || n AS text FROM generate_series(1, 9000) n; ALTER TABLE notes OWNER TO provider; GRANT ALL ON notes TO provider; CREATE POLICY own ON notes TO provider USING (true)",
  );
  await run(
    `${inside('db')} pg_dump -U postgres -Fc d8x > latest.dump; ${inside('db')} pg_dump -U postgres --clean --create d8x > plain.sql`,
  );
  await psql(
    'shop',
    'DROP DATABASE d8x',
    "DROP ROLE provider; CREATE TABLE notes AS SELECT 'old' AS text; ALTER TABLE notes OWNER TO app; ALTER DATABASE shop SET search_path = public, extra",
  );
  await psql('queue', "CREATE TABLE jobs AS SELECT 'job'");
});

afterAll(() => app?.close());

test("another provider's archive replaces the app's database for the app's role, keeps the others, and can be undone", async () => {
  expect(await restore('db --from-file latest.dump')).toMatch(/db was restored: 1 table in shop.*exit 0\n$/s);
  expect(
    await psql('shop', 'SET ROLE app', 'SELECT count(*) FROM notes', 'SHOW is_superuser', 'SHOW search_path'),
  ).toBe('9000\noff\npublic, extra\n');
  expect(await psql('queue', 'TABLE jobs')).toBe('job\n');
  expect(await restore('--undo')).toMatch(SUCCESS);
  expect(await psql('shop', 'TABLE notes')).toBe('old\n');
});

test.each(['head -c -99 latest.dump', 'head -n 5000 plain.sql', 'gzip < plain.sql | head -c -9'])(
  'a truncated file changes nothing: %s',
  async (line) => {
    await run(`${line} > cut`);
    expect(await restore('db --from-file cut')).toMatch(
      /the file cannot be used.*(truncated|end of file).*nothing was changed.*exit 1\n$/s,
    );
    expect(await psql('shop', 'TABLE notes')).toBe('old\n');
  },
);

test("a download brings back all databases, after a script in PowerShell's encoding has replaced one", async () => {
  expect(await app.rollcall('backup db --output all.sql.gz')).toMatch(/Wrote an SQL script.*exit 0\n$/s);
  expect(await app.rollcall('backup db --output all.sql.gz')).toMatch(/exists.*--force/s);
  expect(await run('stat -c %a all.sql.gz*')).toBe('600\n');
  await run("sed 's/$/\\r/' plain.sql | iconv -f utf-8 -t utf-16 > windows.sql");
  expect(await restore('db --from-file windows.sql --into queue')).toMatch(SUCCESS);
  expect(await psql('queue', 'SELECT min(text) FROM notes')).toBe('día 1\n');
  expect(await restore('db --from-file all.sql.gz')).toMatch(/in queue.*in shop.*exit 0\n$/s);
  expect(await psql('queue', 'TABLE jobs')).toBe('job\n');
});

test('a dump whose text or binary values PowerShell has decoded changes nothing', async () => {
  await mysql(
    'CREATE DATABASE ids; CREATE TABLE ids.users AS SELECT UNHEX(MD5(seq)) AS id FROM ids.seq_1_to_9',
  );
  await run(`${inside('my')} mariadb-dump -uroot -proot-secret ids > ids.sql`);
  await mysql('DROP DATABASE ids');
  const redirected = async (service: string, file: string) => {
    await run(`sed 's/$/\\r/' ${file} | iconv -f cp437 -t utf-16 > redirected.sql`);
    return await restore(`${service} --from-file redirected.sql`);
  };
  expect(await redirected('db', 'plain.sql')).toMatch(
    /code page 437.*"├¡" instead of "í".*pg_dump --file.*nothing was changed.*exit 1\n$/s,
  );
  expect(await psql('shop', 'TABLE notes')).toBe('old\n');
  expect(await redirected('my', 'ids.sql')).toMatch(/binary values were saved as text.*exit 1\n$/s);
  expect(await restore('my --from-file ids.sql --check')).toMatch(SUCCESS);
});

test('a mysqldump with another name and definer loads, and so does its download', async () => {
  await mysql(
    "CREATE DATABASE legacy; USE legacy; CREATE USER admin; GRANT ALL ON legacy.* TO admin; CREATE TABLE notes AS SELECT 'moved' AS text; CREATE DEFINER=admin VIEW recent AS SELECT * FROM notes",
  );
  await run(`${inside('my')} mariadb-dump -uroot -proot-secret --databases legacy | gzip > legacy.sql.gz`);
  await mysql('DROP DATABASE legacy; DROP USER admin');
  expect(await restore('my --from-file plain.sql')).toContain('a dump of PostgreSQL');
  expect(await restore('my --from-file legacy.sql.gz')).toMatch(SUCCESS);
  expect(await mysql('SELECT * FROM shop.recent')).toBe('moved\n');
  expect(await app.rollcall('backup my -o my.sql')).toMatch(SUCCESS);
  expect(await restore('my --from-file my.sql --check')).toMatch(/can be restored: 1 table in shop/);
});

test("a tar archive fills a volume, and an SQLite file only replaces the database, both for the app's user", async () => {
  await run('mkdir data && echo photo > data/photo');
  await sqlite('/here/data/app.db', "CREATE TABLE notes AS SELECT 'first'");
  await sqlite('/here/other.sqlite3', "CREATE TABLE notes AS SELECT 'second'");
  await run(
    'tar czf data.tgz data; tar c -C data photo | head -c 1024 > cut.tar; head -c 4096 other.sqlite3 > cut.db',
  );
  expect(await restore('web --from-file data.tgz')).toMatch(/2 files in \/data.*exit 0\n$/s);
  for (const file of ['cut.tar', 'cut.db'])
    expect(await restore(`web --from-file ${file}`)).toContain('truncated');
  await writeFile(
    join(app.terminal.directory, 'search.sql'),
    await sqlite(":memory: 'CREATE VIRTUAL TABLE words USING fts5(text)'", '.dump'),
  );
  expect(await restore('web --from-file search.sql --check')).toMatch(SUCCESS);
  await run('rollcall exec web -- touch /data/app.db-wal < /dev/null');
  expect(await restore('web --from-file other.sqlite3')).toMatch(/1 table in \/data\/app.db.*exit 0\n$/s);
  expect(await run(`rollcall exec web -- sh -c 'stat -c "%n %u" /data/*' < /dev/null`)).toBe(
    '/data/app.db 1000\n/data/photo 1000\n',
  );
  expect(await run('rollcall backup web -o web.tar >&2 && tar tf web.tar | sort')).toBe(
    'data/\ndata/app.db\ndata/photo\n',
  );
  expect(await sqlite('/data/app.db', 'SELECT * FROM notes')).toBe('second\n');
  expect(await restore('--undo')).toMatch(SUCCESS);
  expect(await sqlite('/data/app.db', 'SELECT * FROM notes')).toBe('first\n');
});

test('a snapshot can be downloaded too', async () => {
  const services = { db: 'postgres', web: 'sqlite', my: 'none' };
  await write({
    backup: {
      repository: await app.stage.directory(),
      password: 'repository-secret',
      'restore-test': 'never',
      services,
    },
  });
  expect(await app.rollcall('deploy --watch 0 --ready-limit 300')).toMatch(SUCCESS);
  await psql('shop', 'DELETE FROM notes');
  for (const { service, id } of JSON.parse(await run('rollcall backups --json')))
    expect(
      await app.rollcall(
        `backup ${service} --snapshot ${id.slice(0, 8)} -o saved.${service === 'db' ? 'sql' : 'db'}`,
      ),
    ).toMatch(SUCCESS);
  expect(await run('cat saved.sql')).toContain('\nold\n');
  expect(await sqlite('/here/saved.db', 'SELECT * FROM notes')).toBe('first\n');
});

test.each([
  // A request for TLS, which PostgreSQL declines.
  ['db', Buffer.from('0000000804d2162f', 'hex'), /^N/],
  ['web', 'GET / HTTP/1.0\r\n\r\n', /^HTTP\/1.. 200/],
])(
  'a tunnel to %s outlives a restart, and leaves no container after a kill',
  async (service, request, response) => {
    await run(`rollcall tunnel ${service} > address 2> log < /dev/null & echo $! > pid`);
    const port = Number(
      await until('the address', async () => /:(\d+)\n/.exec(await run('cat address'))?.[1]),
    );
    const ask = async () => {
      const socket = connect(port, '127.0.0.1').end(request);
      const [data] = await Promise.race([once(socket, 'data'), once(socket, 'close')]);
      socket.destroy();
      return String(data || (await run('cat log')));
    };
    try {
      expect(await ask()).toMatch(response);
      expect(await app.rollcall(`restart ${service} --yes --watch 0 --ready-limit 300`)).toMatch(SUCCESS);
      expect(await ask()).toMatch(response);
    } finally {
      await run('kill -KILL $(cat pid)');
    }
    await until(
      'the relay to go',
      async () => (await run(`docker ps -aq --filter name=${app.name}-tunnel`)) === '',
    );
  },
);
