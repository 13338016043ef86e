import { BACKUP_ERRORS, CONFIG_FILE, type RepositoryConfig, STATE_DIRECTORY } from '@rollcall/backup';
import { AMPLE_TIME, ResticServer, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { custom, DATA, Program } from './program.ts';

let stage: Stage;
let server: ResticServer;
let repository: RepositoryConfig;

beforeAll(async () => {
  stage = await Stage.open('backup-program');
  server = await ResticServer.start(stage);
  repository = { location: server.url(), password: server.password };
  await (await Program.start(stage, { repository })).run('verify');
});
afterAll(() => stage.close());

it('copies SQLite databases consistently under writes, with the other files, owners and modes', async () => {
  const program = await Program.start(stage, { repository, app: 'sqlite', source: { kind: 'sqlite' } });
  const databases = { wal: "it's [1]?.db", delete: 'plain' };
  const schema = `CREATE TABLE credit (n); CREATE TABLE ballast AS SELECT zeroblob(1e7); CREATE TABLE debit (n)`;
  const transfer = 'BEGIN IMMEDIATE; INSERT INTO credit VALUES (1); INSERT INTO debit VALUES (1); COMMIT;';
  for (const [mode, name] of [...Object.entries(databases), ['wal', 'idle']])
    await program.shell(
      `sqlite3 "$1" "PRAGMA journal_mode = ${mode}; ${schema}; ${transfer}"`,
      `${DATA}/${name}`,
    );
  await program.shell(`cd ${DATA}; echo photo > upload; head -c 999 idle > damaged; ln -s upload link
    chmod 640 *; chmod 750 .; chown -hR 1000:1001 .`);
  const write = `until test -e /stop; do echo "${transfer}"; sleep 0.02; done | sqlite3 -bail -cmd '.timeout 60000' "$0"`;
  const writers = Object.values(databases).map((name) =>
    program.container.exec(['sh', '-c', write, `${DATA}/${name}`], { user: '1000:1001' }),
  );
  await until('a commit that is only in the WAL', () => program.shell(`test -s ${DATA}/*.db-wal`));

  const { snapshot, warnings } = await program.run('backup');
  expect(await program.shell(`touch /stop; find ${DATA}/idle*`)).toBe(`${DATA}/idle`);
  expect(await Promise.all(writers)).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
  expect(warnings).toEqual([expect.stringContaining('/data/damaged is a damaged')]);

  expect(await program.run('fetch', snapshot.id, '/to')).toEqual({
    summary: '5 files, including 3 SQLite databases; /data/damaged is a damaged SQLite database',
  });
  const listing = (path: string) => program.shell(`cd ${path}; stat -c '%N %a %u:%g' . *`);
  expect(await listing('/to/data')).toBe(await listing(DATA));
  const check = `PRAGMA integrity_check; PRAGMA journal_mode; SELECT sum(n) > 1, sum(n) - (SELECT sum(n) FROM debit) FROM credit`;
  for (const [mode, name] of Object.entries(databases))
    expect(await program.shell('sqlite3 "$@"', `/to/data/${name}`, check)).toBe(`ok\n${mode}\n1|0`);

  await program.shell(
    `cd ${DATA}; rm i* plain; sqlite3 plain 'CREATE TABLE credit (n); CREATE TABLE django_migrations AS SELECT 1'`,
  );
  await expect(program.backUp()).rejects.toThrow('BECAME_EMPTY');
});

it.each(['NOCASE', 'custom'])(
  'rejects an SQLite database with a newly damaged page (collation: %s)',
  async (name) => {
    const program = await Program.start(stage, {
      repository,
      app: `page-${name}`,
      source: { kind: 'sqlite' },
    });
    const sql = `CREATE TABLE notes (text COLLATE NOCASE UNIQUE); INSERT INTO notes VALUES (1);
    PRAGMA writable_schema = ON; UPDATE sqlite_master SET sql = replace(sql, 'NOCASE', '${name}')`;
    await program.shell(`sqlite3 ${DATA}/app.db '.dbconfig defensive off' "$1"`, sql);
    expect((await program.run('backup')).warnings).toEqual([]);
    await program.shell(`dd if=/dev/zero of=${DATA}/app.db bs=4096 seek=2 count=1 conv=notrunc`);
    await expect(program.backUp()).rejects.toThrow(/BECAME_DAMAGED.*app\.db/);
    await program.backUp('--force');
    const { summary } = await program.run('fetch', await program.backUp(), '/to');
    expect(summary).toContain('/data/app.db is a damaged');
  },
);

it('warns of an SQLite database that is saved as an ordinary file', async () => {
  const program = await Program.start(stage, { repository, app: 'unsafe' });
  await program.shell(`sqlite3 ${DATA}/app.db 'CREATE TABLE notes (text)'`);
  const warning = expect.stringContaining('"/data/app.db" is an SQLite database');
  const { snapshot, warnings } = await program.run('backup');
  expect(warnings).toEqual([warning]);
  expect(await program.run('fetch', snapshot.id, '/to')).toEqual({ summary: warning });
});

it('stops a download or a load before the disk is full', async () => {
  const program = await Program.start(stage, { repository, app: 'space' }, { tmpfs: { '/to': 'size=20m' } });
  await program.shell(`truncate -s 30M ${DATA}/sparse`);
  await program.run('fetch', await program.backUp(), '/to');
  await program.shell(`rm -r /to/*; head -c 21M /dev/urandom > ${DATA}/large`);
  await expect(program.run('fetch', await program.backUp(), '/to')).rejects.toThrow(/LOW_SPACE.*at least/);
  expect(await program.shell('ls /to')).toBe('');

  await program.configure({
    source: { ...custom('true'), restore: 'head -c 20000000 /dev/zero > /to/table; sleep 600' },
  });
  await program.shell('touch /to/db.dump');
  await expect(program.run('load', '/to')).rejects.toThrow(/LOW_SPACE.*must stay free/);
});

it('saves nothing when a dump is killed part-way', async () => {
  const program = await Program.start(stage, { repository, app: 'killed' });
  const { dump, ended } = await program.startStalled();
  await program.shell(`kill -KILL ${dump}`);
  expect(await ended).toMatch(/^DUMP_FAILED.*SIGKILL/);
  expect(await server.restic(['snapshots', '--json', '--host=killed'])).toBe('[]\n');
});

it('hands a history and its retention to a new server, and then rejects the old one', async () => {
  const config = { repository, app: 'moved', source: custom('echo rows'), keep: { last: 1 } };
  const [old, next] = [await Program.start(stage, config), await Program.start(stage, config)];
  const first = await old.backUp();
  await expect(next.backUp()).rejects.toThrow('FOREIGN_HISTORY');
  await next.run('adopt', first);
  const second = await next.backUp();
  await expect(old.backUp()).rejects.toThrow('FOREIGN_HISTORY');
  expect(await next.ids()).toEqual([second]);
  expect(await server.restic(['dump', '--host=moved', '--tag=db', 'latest', 'db.dump'])).toBe('rows\n');
});

it("reports the cause of a failure in the job's status, and logs it without secrets", async () => {
  const source = custom('(echo rows; echo "rejected $DB_PASSWORD" >&2; exit 7) | gzip');
  const node = await stage.run({
    image: 'rollcall/backup',
    user: '0:0',
    env: { ...AMPLE_TIME, ROLLCALL_SCHEDULE: 'manual', DB_PASSWORD: 'swordfish' },
    tmpfs: { [STATE_DIRECTORY]: '' },
    files: {
      [CONFIG_FILE]: JSON.stringify({ repository, app: 'job', service: 'db', keep: {}, source }),
      '/opt/rollcall/schedule/requested': '',
    },
  });
  const reason = await until('the run to fail', async () => {
    return JSON.parse((await node.readFile('/run/rollcall/status.json')) ?? '').roleStatus.schedule.runs[0]
      .reason;
  });
  expect(reason).toBe(BACKUP_ERRORS.DUMP_FAILED);
  expect(await node.logs()).toContain('rejected ***');
});
