import { Stage } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import type { SwarmApp } from './swarm-app.ts';
import { ALL, ThreeHosts } from './three-hosts.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let hosts: ThreeHosts;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-rollouts');
  hosts = await ThreeHosts.start(stage);
  app = hosts.app;
  await hosts.deploy();
}, 1_500_000);

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') await hosts.logState();
});

const withHealthCheck = (command: string) => ({ services: { web: { healthcheck: { test: command } } } });

test('a deploy, a rollback, a restart and scaling lose no request', async () => {
  await app.configure({}, withHealthCheck('test "$$VERSION in $$PWD" = "2 in /app"'));
  await app.set({ VERSION: '2' });
  const harmed = await hosts.harmedBy(async () => {
    for (const line of ['deploy', 'rollback --watch 1', 'restart web --watch 1', 'scale 5', 'scale 3'])
      await app.succeed(line);
  });
  expect(harmed).toEqual([]);
  expect((await app.ps()).nodes('web').map(({ container }) => container?.release)).toEqual([1, 1, 1]);
  await app.configure({});
  await app.set({ VERSION: '1' });
});

test('a version that crashes is rolled back', async () => {
  await app.set({ WEB_COMMAND: 'node --no-such-option' });
  const harmed = await hosts.harmedBy(async () => {
    expect(await app.run('deploy')).toMatch(/rolled back.*The app runs release 1.*exit 1/s);
  });
  expect(harmed).toEqual([]);
  await app.set({ WEB_COMMAND: '' });
});

test('a version that fails a custom health check replaces no node', async () => {
  const before = await hosts.webNodes();
  await app.configure({}, withHealthCheck('echo "version $$VERSION in $$PWD"; false'));
  const harmed = await hosts
    .harmedBy(async () => {
      const output = await app.run('deploy --ready-limit 20');
      // Two nodes are replaced first, so at least one of them is on another host.
      expect(output).toMatch(/(: its health check fails: version 1 in \/app\n.*){2}rolled back.*exit 1/s);
    })
    .finally(() => app.configure({}));
  expect(harmed).toEqual([]);
  expect(await hosts.webNodes()).toEqual(before);
});

test('an interrupted deploy of a version that never becomes ready loses no request', async () => {
  await app.set({ WEB_COMMAND: 'sleep 600' });
  const isUpdating = async () => (await app.ps()).nodes('web').length > 3;
  const harmed = await hosts.harmedBy(async () => {
    await app.interruptDeploy('SIGINT', isUpdating);
    await hosts.untilAllServe();
    await app.interruptDeploy('SIGKILL', isUpdating);
    expect(await app.run('scale 4')).toMatch(/Swarm is still updating.*exit 1/s);
    expect(await app.run('deploy --ready-limit 20')).toMatch(/rolled back.*The app runs release 1.*exit 1/s);
  });
  expect(harmed).toEqual([]);
  await app.set({ WEB_COMMAND: '' });
});

test('an upgrade loses no request', async () => {
  const upgradable = async () => {
    const overview = await app.ps();
    return [...overview.nodes(null), ...overview.nodes('worker')];
  };
  const before = (await upgradable()).map(({ node }) => node);
  for (const image of ['rollcall/haproxy', 'rollcall/runtime']) await hosts.rebuild(image);
  expect(await hosts.harmedBy(() => app.succeed('upgrade --watch 1'))).toEqual([]);
  const after = await upgradable();
  expect(after.filter(({ node }) => before.includes(node))).toEqual([]);
});

test('a host is drained and taken back without a lost request', async () => {
  const harmed = await hosts.harmedBy(async () => {
    await app.succeed('drain --host two');
    expect((await app.ps()).hostsOf('web')).not.toContain('two');
    await app.succeed('drain --host two --undo');
  });
  expect(harmed).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
});
