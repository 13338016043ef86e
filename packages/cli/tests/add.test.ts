import { Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterUnderTest, imageWith, lostDuring } from './cluster-under-test.ts';

/** A web server without any part of Rollcall that responds with its host name, as the demo app does. */
const APP = `
  const body = JSON.stringify({ host: require('node:os').hostname() });
  require('node:http').createServer((_, response) => response.end(body)).listen(8000);
  process.on('SIGTERM', () => process.exit());`;

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
let shop: string;
let app: TestContainer;

beforeAll(async () => {
  stage = await Stage.open('cli-add');
  cluster = await ClusterUnderTest.open(stage);
  shop = `${stage.id}-app`;
  app = await stage.run({
    image: await stage.nodeImage(),
    name: shop,
    hostname: 'shop',
    cmd: ['node', '-e', APP],
  });
  await cluster.up('--nodes', '1');
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

const networks = async () => Object.keys((await app.inspect()).NetworkSettings.Networks);
const webNode = async () => Object.keys(await cluster.containers()).find((node) => /^s\d/.test(node)) ?? '';
const untilResponding = (...hosts: string[]) =>
  until(`${hosts.join(', ')} to respond`, () => cluster.responding(), {
    accept: (seen) => seen.join() === hosts.join(),
    limitMs: 300_000,
  });

it('add brings an unmodified container into rotation', async () => {
  const output = await cluster.succeed('add', shop, '--port', '8000', '--name', 'shop');
  expect(output).toContain(`shop is in rotation: port 8000 of ${shop}`);
  expect(output).toContain(`http://127.0.0.1:${cluster.http}/`);
  await cluster.expectServedBy(['s1', 'shop']);
  expect(await networks()).toEqual(expect.arrayContaining(['bridge', cluster.name]));
});

it('a second add changes nothing', async () => {
  const before = await cluster.containers();
  expect(await cluster.succeed('add', shop, '--name', 'shop')).toContain('(no changes)');
  expect(await cluster.containers()).toEqual(before);
});

it('a second port of the container gets another node', async () => {
  await cluster.run('add', shop, '--port', '8001', '--name', 'shop-admin', '--ready-limit', '1');
  const { nodes } = await until('both sidecars to run', () => cluster.ps(), {
    accept: ({ nodes }) => nodes.filter(({ phase }) => phase === 'running').length === 4,
    limitMs: 300_000,
  });
  expect(nodes.map(({ node, container }) => [node, container?.app])).toEqual([
    ['ha', null],
    ['s1', null],
    ['shop', shop],
    ['shop-admin', shop],
  ]);
  await cluster.succeed('remove', 'shop-admin');
  expect(await networks()).toContain(cluster.name);
});

it('scale, deploy and up do not change it', async () => {
  const { shop: sidecar } = await cluster.containers();
  await cluster.succeed('up', '--env', 'ROLLCALL_WEIGHT=50');
  await cluster.succeed('scale', '2');
  await cluster.succeed('scale', '1');
  const after = await cluster.containers();
  expect(Object.keys(after)).toHaveLength(3);
  expect(after['shop']).toBe(sidecar);
});

it('it returns by itself after a restart of the container', async () => {
  const lost = (await cluster.responding()).filter((host) => host.startsWith('status'));
  expect(lost).toEqual([]);
  const web = await webNode();
  // The engine restarts the sidecar once. Paused, it cannot end before the app is back.
  const sidecar = stage.docker.getContainer((await cluster.containers())['shop'] ?? '');
  // The kernel cannot freeze a process at every moment.
  await until('the sidecar to be paused', () => sidecar.pause().then(() => true));
  await app.restart();
  await sidecar.unpause();
  await untilResponding(web, 'shop');
});

it('add brings it back after the container was stopped for longer', async () => {
  const web = await webNode();
  await app.stop();
  await until('the sidecar to end', () => cluster.ps(), {
    accept: ({ nodes }) =>
      nodes.some(({ node, container }) => node === 'shop' && container?.state === 'exited'),
    limitMs: 300_000,
  });
  expect(await cluster.run('add', shop, '--name', 'shop')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('is not running (exited) [APP_UNFIT]'),
  });
  await app.start();
  await cluster.succeed('add', shop, '--name', 'shop');
  await untilResponding(web, 'shop');
});

it('remove takes it out without losing a request', async () => {
  expect(await lostDuring(cluster, () => cluster.succeed('remove', 'shop'))).toEqual([]);
  expect(await networks()).toEqual(['bridge']);
  expect((await app.inspect()).State.Running).toBe(true);
});

it.each([
  [['add', 'absent', '--port', '80'], 'there is no container "absent" [APP_UNFIT]'],
  [['add', 'SHOP'], '--port is missing'],
  [['add', 'SHOP', '--port', '80', '--name', 'ha'], 'already has a node "ha"'],
  [['remove', 'ha'], 'ha was not added'],
])('%j is rejected', async (words, message) => {
  const [command = '', ...rest] = words.map((word) => (word === 'SHOP' ? shop : word));
  expect((await cluster.run(command, ...rest)).stderr).toContain(message);
  expect(await networks()).toEqual(['bridge']);
});

it('a sidecar that cannot be started leaves the container as it was', async () => {
  const image = await imageWith(stage, 'unstartable', 'ENTRYPOINT ["/absent"]');
  const { code, stderr } = await cluster.run('add', shop, '--port', '8000', '--image', image);
  expect(code).toBe(1);
  expect(stderr).toContain('/absent');
  expect(await networks()).toEqual(['bridge']);
});

describe('--dry-run', () => {
  async function state() {
    const filters = { label: [`rollcall.cluster=${cluster.name}`] };
    const [containers, { nodes }, ...others] = await Promise.all([
      stage.docker.listContainers({ all: true, filters }),
      cluster.ps(),
      cluster.succeed('releases', '--json'),
      cluster.leftovers().then((names) => names.sort()),
      networks(),
    ]);
    const drained = nodes.filter(({ phase }) => phase?.startsWith('drain')).map(({ node }) => node);
    return [containers.map(({ Id, State }) => `${Id} ${State}`).sort(), drained, ...others];
  }

  async function wordsOf(line: string): Promise<[string, ...string[]]> {
    const [command = '', ...rest] = line
      .replace('SHOP', shop)
      .replace('NODE', await webNode())
      .split(' ');
    return [command, ...rest];
  }

  async function planOf(line: string): Promise<string> {
    const before = await state();
    const plan = await cluster.succeed(...(await wordsOf(`${line} --dry-run`)));
    expect(await state()).toEqual(before);
    expect(plan).toMatch(new RegExp(`^Plan for ${cluster.name} at .+:\n(  .+\n)+$`));
    return plan;
  }

  it.each([
    ['up --env TZ=UTC', /replace +web .*environment: TZ/],
    ['deploy shop.invalid/absent:2', /pull shop.invalid\/absent:2\n +replace +web /],
    ['rollback', /replace +web .*ROLLCALL_WEIGHT/],
    ['restart', /(replace|restart) +web /],
    ['down --service web', /remove +web /],
    ['down --volumes', /remove +ha .*remove +web .*network/s],
  ])('of `%s` prints its plan and changes nothing', async (line, expected) => {
    expect(await planOf(line)).toMatch(expected);
  });

  it.each([
    ['scale 2', /scale +web +1 -> 2 nodes/],
    ['upgrade', /No changes/],
    ['add SHOP --port 8000 --name shop', /connect .*create +shop /s],
    ['remove shop', /remove +shop /],
    ['drain NODE', / drain +s\d/],
    ['drain NODE --undo', /undrain +s\d/],
    ['maintenance web', /web +maintenance mode on/],
    ['maintenance web --undo', /web +maintenance mode off/],
  ])('of `%s` changes nothing, and the real run prints the same plan', async (line, expected) => {
    const plan = await planOf(line);
    expect(plan).toMatch(expected);
    const { code, stdout, stderr } = await cluster.run(...(await wordsOf(line)));
    expect(code, stderr).toBe(0);
    expect(stderr).toContain(plan);
    expect(stdout).not.toContain('Plan for');
  });
});

it('down removes the sidecars, and leaves the container', async () => {
  await cluster.succeed('add', shop, '--port', '8000');
  await cluster.succeed('down');
  expect(await cluster.leftovers()).toEqual([]);
  expect(await networks()).toEqual(['bridge']);
  expect((await app.inspect()).State.Running).toBe(true);
});
