import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AMPLE_TIME, dockerTool, request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { appImage, ClusterUnderTest } from './cluster-under-test.ts';

// The tests build on each other. The plain service `caller` resolves `api` once, when it starts, as nginx does.
let stage: Stage;
let cluster: ClusterUnderTest;
let image: string;
let file: string;

const plain = (script: string) => ({
  image,
  entrypoint: 'node',
  command: [script],
  init: true,
  healthcheck: { disable: true },
});
const nodes = (VERSION: string, expose = [25]) => ({
  image,
  environment: { ...AMPLE_TIME, ROLLCALL_COMMAND: 'node api.mjs', VERSION },
  ports: ['8001:5000'],
  expose,
  'x-rollcall': { port: 3000, check: 'tcp' },
});

async function deploy(api: object): Promise<string> {
  const services = {
    api,
    caller: { ...plain('caller.mjs'), depends_on: ['api'], ports: [`127.0.0.1:${cluster.tcp}:3000`] },
    idle: { image, scale: 0, 'x-rollcall': { port: 'none' } },
  };
  const { name, http, stats } = cluster;
  await writeFile(file, JSON.stringify({ name, 'x-rollcall': { http, stats }, services }));
  return await cluster.succeed('deploy', '--file', file, '--yes');
}

const ask = async (path: string) => (await request(`http://127.0.0.1:${cluster.tcp}/${path}`)).text();
const untilCallerListens = () => until('the caller', () => ask('started'));

/** The distinct outcomes of calls over HTTP and over plain TCP, from before an action until after it. */
async function outcomesOf(act: () => Promise<unknown>): Promise<string[]> {
  await ask('begin');
  await act();
  return JSON.parse(await ask('end'));
}

beforeAll(async () => {
  stage = await Stage.open('service-names');
  cluster = await ClusterUnderTest.open(stage);
  file = join(await stage.directory(), 'compose.yaml');
  image = await appImage(stage, 'names');
  vi.stubEnv('DOCKER_CONFIG', dirname(dirname(await dockerTool('docker-compose'))));
  await deploy(nodes('1'));
  await untilCallerListens();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster?.close();
  await stage?.close();
});

it('serves each declared port, with any Host header and any protocol', async () => {
  expect(await Promise.all(['http/80', 'http/3000', 'http/5000', 'http/9464', 'tcp/25'].map(ask))).toEqual([
    '1 at 3000 for example.com',
    '1 at 3000 for example.com',
    '1 at 5000 for example.com',
    '1 at 9464 for example.com',
    '220 1',
  ]);
});

it('keeps a service without a route private', async () => {
  for (const host of ['api', 'api:3000']) {
    const response = await request(`http://127.0.0.1:${cluster.http}/`, { headers: { host } });
    expect(response.status).toBeGreaterThanOrEqual(400);
  }
  expect(await cluster.succeed('ps')).toMatch(/api +@internal/);
  expect(await cluster.succeed('why', 'http://api:3000')).toContain('api (route @internal)');
});

it('loses no call during a deploy that adds a port', async () => {
  const { ha } = await cluster.containers();
  expect(await outcomesOf(() => deploy(nodes('2', [25, 7000])))).toEqual([
    '1 at 3000 for example.com',
    '2 at 3000 for example.com',
    '220 1',
    '220 2',
  ]);
  expect(await ask('http/7000')).toBe('2 at 7000 for example.com');
  expect((await cluster.containers())['ha']).toBe(ha);
});

it('loses no call while the balancer is replaced', async () => {
  expect(await outcomesOf(() => cluster.succeed('restart', 'ha'))).toEqual([
    '2 at 3000 for example.com',
    '220 2',
  ]);
});

it('follows a service that becomes a plain container, and its rollback to nodes', async () => {
  expect(await deploy({ ...plain('api.mjs'), environment: { VERSION: 'plain' } })).toMatch(/restart +caller/);
  await until('the plain container', () => ask('tcp/25'), { accept: (text) => text === '220 plain' });
  await cluster.succeed('rollback');
  await untilCallerListens();
  expect(await ask('tcp/25')).toBe('220 2');
});

it('reports a stopped holder, and leaves nothing behind', async () => {
  await stage.docker.getContainer(`rollcall.name.${cluster.name}.api`).stop();
  expect(await cluster.succeed('ps')).toMatch(/api.*its name holder is not running/);
  await cluster.succeed('down');
  expect(await cluster.leftovers()).toEqual([]);
  await expect(stage.docker.getVolume(`rollcall.ports.${cluster.name}`).inspect()).rejects.toThrow(
    'no such volume',
  );
});
