import { POSTGRES, ResticServer, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp } from './swarm-app.ts';
import { type Machine, SwarmMachines } from './swarm-machines.ts';
import { TOKEN, WebhookInbox } from './webhook-inbox.ts';

const COMPOSE_FILE = `x-rollcall:
  balancers: 2
  notify: { url: "\${WEBHOOK}", heartbeat: "\${WEBHOOK}", interval: 1s, resources: false }
  backup:
    repository: \${REPOSITORY}
    password: \${PASSWORD}
    schedule: manual
    services: { db: postgres }
services:
  web:
    image: rollcall/webapp
    environment: { VERSION: "\${VERSION}", ROLLCALL_COMMAND: "\${COMMAND:-}" }
    depends_on: [db]
    x-rollcall: { route: / }
  db:
    image: \${POSTGRES}
    environment: { POSTGRES_PASSWORD: database-secret }
    volumes: [data:/var/lib/postgresql/data]
volumes: { data: {} }
`;

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let server: Machine;
let app: SwarmApp;
let inbox: WebhookInbox;
let repository: ResticServer;

const psql = (sql: string) => server.docker('exec', `${app.name}-db1`, 'psql', '-U', 'postgres', '-Atc', sql);
const lastBackups = async () => /"backups": \[.*?\]/s.exec(await app.succeed('ps --json'))?.[0];

beforeAll(async () => {
  stage = await Stage.open('notifications');
  const [machines, image] = await Promise.all([
    SwarmMachines.start(stage, ['one']),
    stage.image('postgres', POSTGRES),
  ]);
  [server] = machines.all as [Machine];
  await server.engine.load(await stage.docker.getImage(image).get());
  [app, inbox, repository] = await Promise.all([
    SwarmApp.open(stage, machines, COMPOSE_FILE),
    WebhookInbox.open(stage),
    ResticServer.start(stage, { network: machines.network }),
  ]);
  await app.configure(false);
  await app.set({
    WEBHOOK: '',
    REPOSITORY: repository.url(),
    PASSWORD: repository.password,
    POSTGRES: image,
  });
  expect(await app.succeed('deploy --watch 0')).toContain('notifications are off');
  await psql('create table notes as select generate_series(1, 1000)');
}, 1_500_000);

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

test("a failed deploy that adds notify is announced, without the app's output", async () => {
  await app.set({ WEBHOOK: inbox.url, COMMAND: "sh -c 'echo private; exit 1'" });
  expect(await app.run('deploy --watch 0')).toMatch(/private.*exit 1\n$/s);
  await inbox.expect(
    /^failed deploy: The deploy of web was rolled back: a container [a-z ]+. The app runs release 1.$/,
  );
});

test('a webhook that rejects the message is a warning, and a problem until it accepts one', async () => {
  inbox.status = 404;
  await app.set({ WEBHOOK: inbox.url, VERSION: '2', COMMAND: '' });
  const outputs = [await app.succeed('deploy --watch 0'), await app.succeed('ps')];
  inbox.status = 200;
  expect(outputs).toEqual([
    expect.stringMatching(/Warning: .*404/),
    expect.stringMatching(/Problems\n.*404/),
  ]);
  expect(`${outputs}${await app.succeed('logs monitor')}`).not.toContain(TOKEN);
  await app.succeed('rollback --watch 0');
  await inbox.expect(/^succeeded rollback: The rollback of web finished. The app runs release 1.$/);
  expect(await app.succeed('ps')).not.toContain('Problems');
});

test.each(
  [
    ['restart --watch 0', 'restart db', 'upgrade --watch 0'],
    ['scale 0'],
    ['scale 1', 'maintenance web'],
    ['maintenance web --undo', 'drain NODE'],
    ['drain NODE --undo'],
  ].map((lines) => [lines]),
)('%s sends nothing', async (lines) => {
  for (const line of lines) {
    const [web] = line.includes('NODE') ? (await app.ps()).nodes('web') : [];
    await app.succeed(line.replace('NODE', `${web?.node}`));
  }
  await inbox.expectSilence();
});

/** Runs the backup as its schedule would. */
async function expectFailedBackup(message: RegExp, meanwhile?: () => Promise<unknown>): Promise<void> {
  const before = [await repository.snapshots(), await lastBackups()];
  const [output] = await Promise.all([app.run('jobs backup-db --run'), meanwhile?.()]);
  expect(output).toMatch(/exit 1\n$/);
  await inbox.expect(message);
  await inbox.expectSilence();
  expect([await repository.snapshots(), await lastBackups()]).toEqual(before);
  expect(await app.succeed('ps')).toMatch(/Problems\n {2}backup-db.*\n(?! )/);
}

test('an unreachable repository gives one message, and a manual backup ends the problem', async () => {
  await repository.stop();
  await expectFailedBackup(/^firing backup: backup-db.*unreachable/).finally(() => repository.start());
  await app.succeed('backup');
  await inbox.expect(/^resolved backup: backup-db/);
  const text = await app.succeed('ps');
  expect(text).toMatch(/backup-db +\d+ (s|min) ago/);
  expect(text).not.toContain('Problems');
});

test('a killed dump gives one message and no snapshot', async () => {
  const sessions = (condition: string) => `from pg_stat_activity where ${condition}`;
  const untilSession = (condition: string) =>
    until(condition, () => psql(`select pid ${sessions(condition)}`), { accept: Boolean });
  // Only pg_dump reads this catalog.
  const locking = psql('begin; lock pg_transform; select pg_sleep(600)').catch(() => undefined);
  await untilSession("wait_event = 'PgSleep'");
  await expectFailedBackup(/^firing backup: backup-db.*the dump failed/, async () => {
    await untilSession("wait_event_type = 'Lock'");
    const kill = `cd /proc; file=$(grep -lx pg_dump [0-9]*/comm); kill -KILL \${file%/comm}`;
    await app.succeed(`exec backup-db -- sh -c '${kill}'`);
    await psql(`select pg_terminate_backend(pid) ${sessions("wait_event = 'PgSleep'")}`);
    await locking;
  });
  await app.succeed('jobs backup-db --run');
  await inbox.expect(/^resolved backup: backup-db/);
});

test('a restore sends only its own message', async () => {
  await app.succeed('restore db --yes --ready-limit 600');
  await inbox.expect(/^succeeded restore: The restore of db finished.$/);
  await app.succeed('restore --undo --yes --ready-limit 600');
  await inbox.expect(/^succeeded restore: The reversal of the restore of db finished.$/);
  await inbox.expectSilence();
});

test('a full disk gives one message and no false success', async () => {
  // The server's disk is a tmpfs of its own.
  const onDisk = (script: string) => server.engine.run('sh', '-ec', `cd /var/lib/docker; ${script}`);
  const before = await repository.snapshots();
  await onDisk(
    'mount -o remount,size=$(($(df -m --output=used . | tail -1) + 16))m .; ! head -c 64M /dev/zero > filler',
  );
  try {
    await inbox.expect(/^firing disk: The disk is full/);
    // A dump is streamed, so it may succeed without free space.
    const hasSucceeded = (await app.run('backup')).endsWith('exit 0\n');
    await inbox.expectSilence();
    expect(await app.succeed('ps')).toContain('The disk is full');
    expect(await repository.snapshots()).toHaveLength(before.length + Number(hasSucceeded));
  } finally {
    await onDisk('rm filler; mount -o remount,size=50% .');
  }
  await inbox.expect(/^resolved disk/);
  await inbox.expectSilence();
});

test('a dead monitor shows in ps, and a deploy starts it again', async () => {
  await server.docker('kill', await server.docker('ps', '-q', '--filter', 'label=rollcall.service=monitor'));
  expect(await app.succeed('ps')).toContain('The monitor is not responding');
  await app.succeed('deploy --watch 0');
  await inbox.expect(/^succeeded deploy/);
  await inbox.expectSilence();
});

test('a database that stops during the deploy of another service is reported at once', async () => {
  const webNodes = () => server.docker('ps', '-q', '--filter', 'label=rollcall.service=web');
  const old = await webNodes();
  const interruptDatabase = async () => {
    await until('a new web node', webNodes, { accept: (now) => now !== old });
    await server.docker('stop', `${app.name}-db1`);
    await inbox.expect(/^firing down: db is down/);
    await server.docker('start', `${app.name}-db1`);
    await inbox.expect(/^resolved down: db/);
  };
  await app.set({ VERSION: '3' });
  await Promise.all([app.succeed('deploy --watch 90'), interruptDatabase()]);
  await inbox.expect(/^succeeded deploy: The deploy of web finished/);
});

test('an empty URL is a risk to confirm', async () => {
  await app.set({ WEBHOOK: '' });
  expect(await app.succeed('deploy --dry-run')).toMatch(
    /! notifications are turned off.*! the heartbeat stops/s,
  );
});
