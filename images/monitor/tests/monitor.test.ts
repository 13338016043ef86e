import { MONITOR_DIRECTORY, MONITOR_PROGRAM } from '@rollcall/monitor';
import { type Balancer, type ClusterNode, request, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MonitoredApp, shell, TOKEN } from './monitored-app.ts';

// The tests build on each other: each starts from the state that the previous one left.
let app: MonitoredApp;
let ha: Balancer;
let web: ClusterNode;
let backup: ClusterNode;
let plain: TestContainer;

beforeAll(async () => {
  app = await MonitoredApp.open('monitor');
  const { container, expected } = await app.startPlain('queue', [], {
    image: 'rollcall/os',
    cmd: ['sleep', 'inf'],
  });
  plain = container;
  [ha, web, backup] = await Promise.all([
    app.cluster.balancer(),
    app.cluster.web('s1'),
    app.startScript('backup-db1', 'test ! -e /broken', { ROLLCALL_SCHEDULE: '* * * * * *' }),
  ]);
  await until('the app', async () => (await ha.get()).status === 200);
  await app.watch({
    services: [
      expected,
      { kind: 'service', service: 'web', nodes: ['s1'] },
      { kind: 'backup', service: 'backup-db', nodes: ['backup-db1'] },
    ],
    balancers: [{ node: 'ha' }],
  });
});
afterAll(() => app?.cluster.close());

it('posts each problem once, also when its own volume is full', async () => {
  await shell(
    app.receiver,
    `cd ${MONITOR_DIRECTORY}; ! head -c 5M /dev/zero > fill; ! touch $(seq -f fill%g 100)`,
  );
  expect(await app.next('firing disk')).toEqual(['The disk is full: 0 MB of 4 MB are free.']);
  await Promise.all([web.container.kill(), plain.kill(), shell(backup.container, 'touch /broken')]);
  const texts = await app.next('firing down web', 'firing down queue', 'firing backup backup-db');
  expect(texts).toContainEqual(expect.stringMatching(/^backup-db: its run of .* failed \(exit code 1\)\.$/));
});

it('shows the problems and the last backup to balancers, and to nobody else', async () => {
  const status = JSON.parse(
    (await request(`http://127.0.0.1:${ha.container.port(1936)}/rollcall/monitor`)).text(),
  );
  expect(status).toMatchObject({
    problems: { length: 4 },
    backups: [{ service: 'backup-db', succeededAt: expect.any(Number) }],
  });
  const script = `fetch('http://${app.monitor.name}:1937').then(({ status }) => console.log(status))`;
  expect(await shell(app.receiver, `node -e "${script}"`)).toBe('403\n');
});

it('hands its problems and undelivered messages to its successor', async () => {
  await app.respondWith(503);
  const status = await app.tell({ event: { status: 'failed', kind: 'deploy', text: 'It was rolled back.' } });
  expect(status.problems.at(-1)).toMatchObject({ kind: 'webhook', text: expect.stringContaining('503') });
  const old = app.monitor.container;
  await app.startMonitor();
  await old.kill();
  await app.respondWith(200);
  await app.next('failed deploy');
  await app.tell({ quietSeconds: 0 });
  await app.silence();
  expect(JSON.stringify(status) + (await old.logs())).not.toContain(TOKEN);
});

it('posts the end of each problem once', async () => {
  await Promise.all([
    web.container.start(),
    plain.start(),
    shell(backup.container, 'rm /broken'),
    shell(app.receiver, `rm ${MONITOR_DIRECTORY}/fill*`),
  ]);
  await app.next('resolved disk', 'resolved down web', 'resolved down queue', 'resolved backup backup-db');
  expect((await app.tell()).problems).toEqual([]);
});

it('rejects an invalid request', async () => {
  const { stdout } = await app.monitor.container.exec([MONITOR_PROGRAM, '{"quietSeconds":\n-1}']);
  expect(JSON.parse(stdout)).toEqual({ error: 'the request has no valid quietSeconds' });
});
