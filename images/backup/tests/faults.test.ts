import { type BackupConfig, REPOSITORY_DIRECTORY, STATE_DIRECTORY } from '@rollcall/backup';
import { type ContainerOptions, ResticServer, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { BUSYBOX, custom, DATA, Program, shell } from './program.ts';

let stage: Stage;
let server: ResticServer;

function start(app: string, config: Partial<BackupConfig> = {}, options: Partial<ContainerOptions> = {}) {
  const repository = { location: server.url(), password: server.password };
  return Program.start(stage, { repository, app, source: custom('date +%N'), ...config }, options);
}
const locks = () => server.container.list('/srv/app/locks');

beforeAll(async () => {
  stage = await Stage.open('backup-faults');
  server = await ResticServer.start(stage, { megabytes: 64 });
  await (await start('first')).run('verify');
});
afterAll(() => stage.close());

it('leaves no snapshot and no lock after SIGTERM', async () => {
  const node = await start('stopped');
  const { program, ended } = await node.startStalled();
  await node.shell(`kill ${program}`);
  expect(await ended).toContain('INTERRUPTED');
  expect(await locks()).toEqual([]);
  expect(await node.ids()).toEqual([]);
});

it('leaves no snapshot after SIGKILL, although restic sees the end of its input', async () => {
  const node = await start('killed', { repository: { location: '/srv/backups', password: 'secret' } });
  await node.run('verify');
  const { program, ended } = await node.startStalled();
  await node.shell(`kill -KILL ${program}; touch /continue`);
  expect(await ended).toContain('exit code 137');
  await until('restic to exit', () => node.shell(`! ${BUSYBOX} pidof restic`));
  expect(await node.ids()).toEqual([]);
});

it('removes the lock of a killed restic', async () => {
  const node = await start('stale', { keep: { last: 1 } });
  await node.backUp();
  const { ended } = await node.startStalled();
  await node.shell(`kill -KILL $(${BUSYBOX} pidof restic)`);
  expect(await ended).toContain('restic was killed by SIGKILL');
  expect(await locks()).toHaveLength(1);
  await node.shell('touch /continue');
  expect([await node.backUp()]).toEqual(await node.ids());
});

it('rejects a dump without output', async () => {
  const node = await start('silent', { source: custom('true') });
  await expect(node.backUp()).rejects.toThrow('wrote nothing');
  expect(await node.ids()).toEqual([]);
});

it('does not list a snapshot with unreadable files, nor count it for retention', async () => {
  const node = await start(
    'partial',
    { source: { kind: 'volumes' }, keep: { last: 2 } },
    { capDrop: ['ALL'] },
  );
  await node.shell(`cd ${DATA}; echo 1 > a; echo 2 > b`);
  const first = await node.backUp();
  await node.shell(`chmod 0 ${DATA}/b`);
  await expect(node.backUp()).rejects.toThrow(/INCOMPLETE.*data\/b/);
  await node.shell(`rm ${DATA}/*`);
  await expect(node.backUp()).rejects.toThrow('BECAME_EMPTY');
  expect([await node.backUp('--force'), first]).toEqual(await node.ids());
});

it('does not list an incomplete snapshot while another backup keeps it from being retagged', async () => {
  const slow = await start('busy');
  const node = await start('marked', { source: { kind: 'volumes' } }, { capDrop: ['ALL'] });
  await node.shell(`cd ${DATA}; echo 1 > a; echo 2 > b; chmod 0 b`);
  const { ended } = await slow.startStalled();
  const failure = node.backUp().catch((error: Error) => error.message);
  await until('the snapshot and its marker', () => server.snapshots(), {
    accept: (all) => all.filter(({ hostname }) => hostname === 'marked').length === 2,
  });
  const listed = await node.ids();
  await slow.shell('touch /continue');
  await ended;
  expect(await failure).toMatch(/^INCOMPLETE/);
  expect(listed).toEqual([]);
});

it('names the key that a concurrent `restic init` leaves behind', async () => {
  const node = await start('raced', {
    repository: { location: server.url('raced'), password: server.password },
  });
  await node.run('verify');
  await shell(server.container, 'cp /srv/app/config /srv/raced/');
  const [key] = await server.container.list('/srv/raced/keys');
  await expect(node.run('verify')).rejects.toThrow(new RegExp(`KEY_MISMATCH.*${key}`));
});

it('applies retention within one app, service, lineage and reason, also concurrently', async () => {
  const keep = { last: 1 };
  const db = await start('shop', { keep });
  const [web, other] = [await start('shop', { keep, service: 'web' }), await start('shop-2', { keep })];
  const earlierLineage = await db.backUp();
  await db.run('adopt');
  const round = () => Promise.all([db, web, other].map((node) => node.backUp()));
  await round();
  await round();
  // A concurrent backup may have postponed its removals.
  const [ofOther, ofWeb, ofDb] = [await other.backUp(), await web.backUp(), await db.backUp()];
  await db.configure({ keep: { daily: 1 } });
  const manual = await Promise.all([db.backUp('--reason=manual'), db.backUp('--reason=manual')]);
  expect(new Set(await db.ids())).toEqual(new Set([earlierLineage, ofDb, ofWeb, ...manual]));
  expect(await other.ids()).toEqual([ofOther]);
  expect(await server.restic(['check', '--read-data'])).toContain('no errors');
});

it("postpones retention during another app's backup", async () => {
  const [slow, quick] = [await start('slow'), await start('quick', { keep: { last: 1 } })];
  const { ended } = await slow.startStalled();
  await quick.backUp('--reason=manual');
  expect((await quick.run('backup', '--reason=manual')).warnings).toEqual([
    expect.stringContaining('in use'),
  ]);
  await slow.shell('touch /continue');
  expect([await ended]).toEqual(await slow.ids());
});

it('deletes a cache that has grown too large', async () => {
  const node = await start('cached');
  await node.shell(`cd ${STATE_DIRECTORY}; mkdir cache; truncate --size 300M cache/index`);
  await node.backUp();
  expect(await node.container.list(STATE_DIRECTORY)).toEqual(['lineage.json', 'record.json']);
});

it.each([REPOSITORY_DIRECTORY, '/tmp'])('reports that %s is full', async (path) => {
  const repository = { location: '/srv/backups', password: 'secret' };
  const node = await start(
    'full',
    { repository, source: custom('head -c 40M /dev/urandom') },
    { tmpfs: { [path]: 'size=2m' } },
  );
  await node.run('verify');
  await expect(node.backUp()).rejects.toThrow('NO_SPACE');
  expect(await node.ids()).toEqual([]);
});

it('reports that there is no room to copy a SQLite database', async () => {
  const node = await start('cramped', { source: { kind: 'sqlite' } }, { tmpfs: { '/rollcall': 'size=8m' } });
  await node.shell(`sqlite3 ${DATA}/db 'CREATE TABLE t AS SELECT zeroblob(6e6)'`);
  await expect(node.backUp()).rejects.toThrow('NO_SPACE');
  expect(await node.container.list('/rollcall')).toEqual(['files', 'state']);
});

it('reports a server that is full, stops during the upload, is down or hangs, and then recovers', async () => {
  const node = await start('outage');
  await server.fill();
  await expect(node.backUp()).rejects.toThrow('NO_SPACE');
  await server.free();

  const { ended } = await node.startStalled();
  await server.stop();
  await node.shell('touch /continue');
  expect(await ended).toMatch(/^UNREACHABLE/);
  expect(await ended).not.toContain('rest-secret');
  await expect(node.run('verify')).rejects.toThrow(/UNREACHABLE.*connection refused/);
  await server.start();

  await server.container.pause();
  await expect(node.run('list')).rejects.toThrow(/UNREACHABLE.*does not respond/);
  await server.container.unpause();
  expect([await node.backUp()]).toEqual(await node.ids());
});
