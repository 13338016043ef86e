import { rename } from 'node:fs/promises';
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type AppChanges, type BackupApp, openBackupApp } from './backup-app.ts';

const SUCCESS = /exit 0\n$/;
const BROKEN_CLIENT = 'RUN rm /usr/lib/postgresql/17/bin/pg_dump*';

// The tests build on each other: each starts from the state that the previous one left.
let app: BackupApp;

const deploy = (changes: AppChanges = {}, options = '') =>
  app.deploy(
    { ...changes, backup: { services: { db: 'postgres', web: 'none' }, ...changes.backup } },
    options,
  );
const containerOf = (service: string) =>
  app.terminal.run(`docker ps -q -f label=rollcall.cluster=${app.name} -f label=rollcall.service=${service}`);
const variant = (name: string, step: string) =>
  app.stage.image(`${app.name}-${name}`, `FROM ${app.images.postgres}\n${step}`);

beforeAll(async () => {
  app = await openBackupApp('upkeep');
});

afterAll(() => app?.close());

test('an empty repository setting deploys without backups', async () => {
  expect(await deploy({ backup: { repository: '', password: '' } })).toMatch(/backups are off.*exit 0\n$/s);
  expect(await app.rollcall('backup')).toMatch(/backups are not set up.*exit 1\n$/s);
  await app.sql("CREATE TABLE notes AS SELECT 'first note' AS text");
});

test("the deploy that adds backups and moves the database's tag dumps with the old client first", async () => {
  const [good, broken] = [await variant('good', 'ENV BUILD=2'), await variant('broken', BROKEN_CLIENT)];
  await app.terminal.run(`docker tag ${broken} ${app.images.postgres}`);
  expect(await deploy()).toMatch(
    /back up +db +before its image changes.*db +backed up.*the dump failed.*exit 1\n$/s,
  );
  expect(await app.restic('dump --tag db latest db.sql')).toContain('first note');

  await app.terminal.run(`docker tag ${good} ${app.images.postgres}`);
  const before = await containerOf('db');
  expect(await deploy()).toMatch(/db keeps its image.*--skip-backup.*exit 1\n$/s);
  expect(await containerOf('db')).toBe(before);
  expect(await deploy({}, '--skip-backup')).toMatch(SUCCESS);
  expect(await app.snapshots()).toHaveLength(1);
});

test('a login that the database does not accept fails the deploy, and leaves working backups', async () => {
  const output = await deploy({ db: { environment: { POSTGRES_PASSWORD: 'never-applied' } } });
  expect(output).toMatch(/password authentication failed.*The app runs release.*exit 1\n$/s);
  expect(await app.rollcall('jobs backup-db --run')).toMatch(SUCCESS);
  expect(await app.rollcall('logs backup-db')).toContain('Saved snapshot');
});

test('without its repository, the app deploys and rolls back to before it had backups, which stay on', async () => {
  await rename(app.repository, `${app.repository}.away`);
  expect(await deploy({ web: { environment: { VERSION: 2 } }, backup: { keep: { last: 50 } } })).toMatch(
    /The deploy continues.*exit 0\n$/s,
  );
  const node = await containerOf('backup-db');
  expect(await app.rollcall('rollback 1 --watch 0')).toMatch(SUCCESS);
  expect(await containerOf('backup-db')).toBe(node);
  expect(await app.rollcall('backup')).toMatch(/the repository does not exist.*exit 1\n$/s);
  expect(await app.rollcall('jobs backup-db --run')).toMatch(/exit 1\n$/);
  expect(await app.rollcall('jobs')).toContain('Problems');
  expect(await app.rollcall('backup --force')).toMatch(SUCCESS);
  expect(await app.rollcall('jobs')).not.toContain('Problems');
});

test('a deploy waits for a running dump before it stops the database', async () => {
  const sessions = (condition: string) =>
    until(
      condition,
      async () => (await app.sql(`SELECT pid FROM pg_stat_activity WHERE ${condition}`)) !== '',
    );
  const blocker = app.rollcall('exec db -- psql -U postgres -c "LOCK notes; SELECT pg_sleep(600)"');
  await sessions("wait_event = 'PgSleep'");
  const run = app.rollcall('jobs backup-db --run');
  await sessions("wait_event_type = 'Lock'");
  const [database, node] = [await containerOf('db'), await containerOf('backup-db')];
  const deploying = deploy({ db: { shm_size: '100m' }, backup: { keep: { last: 50 } } });
  await until('the deploy to wait', async () => / hold\n/.test(await app.terminal.run(`docker top ${node}`)));
  expect(await containerOf('db')).toBe(database);
  await app.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
  await blocker;
  expect(await run).toMatch(SUCCESS);
  expect(await deploying).toMatch(SUCCESS);
  expect(await containerOf('db')).not.toBe(database);
  expect(await app.rollcall('jobs backup-db --run')).toMatch(SUCCESS);
});

test('a stopped database does not get another image without --skip-backup', async () => {
  await app.terminal.run(`docker stop ${await containerOf('db')}`);
  const output = await deploy({ db: { image: await variant('next', 'ENV BUILD=3') } });
  expect(output).toMatch(/db is not running, so it cannot be backed up.*--skip-backup.*exit 1\n$/s);
  expect(await deploy()).toMatch(SUCCESS);
});

test('a preview has no backups, and does not need their variables', async () => {
  const changes = {
    backup: { repository: `\${REPOSITORY:?}` },
    cluster: { notify: { url: `\${WEBHOOK:?}` } },
  };
  const plan = await deploy(changes, '--preview one --dry-run');
  expect(plan).toMatch(/create +db.*exit 0\n$/s);
  expect(plan).not.toMatch(/backup-db|monitor/);
});

test('turning backups off is a risk', async () => {
  expect(await deploy({ backup: { repository: '' }, cluster: { protect: true } })).toMatch(
    /! the backups of db stop.*exit 1\n$/s,
  );
});

test('a database that runs as a node on another port is backed up, as are the certificates', async () => {
  const db = { command: 'postgres -p 5544', 'x-rollcall': { port: 5544, check: 'tcp' } };
  const cluster = { https: true, 'https-port': app.httpsPort };
  expect(await deploy({ db, cluster })).toMatch(/db +backed up.*certificates +backed up.*exit 0\n$/s);
  expect(await deploy({ db, cluster })).toContain('No changes.');
});

test('`deploy IMAGE` also backs a database up first, and gives its dump the new client', async () => {
  const image = await variant('direct', 'ENV BUILD=4');
  expect(await app.rollcall(`deploy ${image} --service db --watch 0`)).toMatch(
    /back up +db +before its image changes.*db +backed up.*db\d+ +started.*exit 0\n$/s,
  );
  expect(await app.rollcall('exec backup-db -- printenv BUILD')).toMatch(/^4$/m);
});

test('a removed service takes its backup node along, and leaves its snapshots', async () => {
  expect(await app.rollcall('down --service db --volumes --yes')).toMatch(SUCCESS);
  expect(await containerOf('backup-db')).toBe('');
  expect(await app.snapshots('db')).not.toEqual([]);
  expect(await app.rollcall('rollback --dry-run')).toContain('db returns without backups');
});
