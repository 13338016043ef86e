import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest, imageWith } from './cluster-under-test.ts';

/** Responds with what its container has, and logs the path of each request. */
const SERVER = `
const { readFileSync, writeFileSync } = require('node:fs');
writeFileSync(process.env.HOME + '/mine', '');
require('node:http').createServer(({ url }, response) => {
  if (url !== '/') console.log(JSON.stringify({ url, odd: 'serf: €' }));
  const { A, B, PORT, VERSION } = process.env;
  const secret = readFileSync('/run/secrets/key', 'latin1');
  response.end(JSON.stringify({ A, B, PORT, VERSION, secret }));
}).listen(process.env.PORT);`;

/** Takes a while to finish its job, and notes that it has. */
const WORKER = `trap 'sleep 2; echo "{\\"finished\\":true}"; exit' TERM
while true; do sleep 0.2; done`;

/** Not a text. */
const SECRET = Buffer.from([0xff, 0x00, 0x0a, 0x41]);

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
let directory: string;
let networks: { readonly given: string; readonly byHand: string };

beforeAll(async () => {
  stage = await Stage.open('run-options');
  cluster = await ClusterUnderTest.open(stage);
  directory = await stage.directory();
  networks = { given: await stage.network('given'), byHand: await stage.network('by-hand') };
  const files = {
    'app/server.js': SERVER,
    'app/worker.sh': WORKER,
    key: SECRET,
    env: '\uFEFFA="1"\r\nB=1\r\n',
  };
  await mkdir(join(directory, 'app'));
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  // The nodes' user is another one.
  for (const path of [directory, join(directory, 'app')]) await chmod(path, 0o755);
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

/** On a busy machine, a node may miss a check. */
const responseBody = (path = '/') =>
  until('a response', async () => {
    const reply = await request(`http://127.0.0.1:${cluster.http}${path}`);
    return reply.status === 200 && reply.json<Record<string, unknown>>();
  });

/** What the engine has of a node's container. */
async function inspect(node: string) {
  const { HostConfig, Config, NetworkSettings } = await stage.docker
    .getContainer(`${cluster.name}-${node}`)
    .inspect();
  const { Memory, NanoCpus, Binds } = HostConfig;
  const team = Config.Labels['team'];
  return { Memory, NanoCpus, Binds, team, networks: Object.keys(NetworkSettings.Networks).sort() };
}

const options = () => [
  ...['--env-file', join(directory, 'env'), '-e', 'B=2', '-e', 'ROLLCALL_COMMAND=node server.js'],
  // A relative path, from where the command runs.
  ...['-v', `./${relative(process.cwd(), join(directory, 'app'))}:/app:ro`, '-m', '512m', '--cpus', '1'],
  ...['--network', networks.given, '-l', 'team=shop', '--secret', `id=key,src=${join(directory, 'key')}`],
];

it('a network that does not exist is rejected before anything is changed', async () => {
  const ports = ['--http', cluster.http, '--stats', cluster.stats];
  const { code, stderr } = await cluster.run('up', ...ports, '--network', `${stage.id}-absent`);
  expect({ code, stderr }).toMatchObject({ code: 1, stderr: expect.stringContaining('[NETWORK_ABSENT]') });
  expect(await cluster.leftovers()).toEqual([]);
});

it('an app is run as the options of docker run say, and finds its port, a home and its secret', async () => {
  await cluster.up('--nodes', '1', ...options());
  expect(await responseBody()).toEqual({ A: '1', B: '2', PORT: '3000', secret: SECRET.toString('latin1') });
  expect(await inspect('s1')).toEqual({
    Memory: 512 * 1024 ** 2,
    NanoCpus: 1e9,
    Binds: [`${join(directory, 'app')}:/app:ro`],
    team: 'shop',
    networks: [cluster.name, networks.given].sort(),
  });
});

it('scale and deploy keep all of it, and the networks that were connected by hand', async () => {
  const { networks: before, ...first } = await inspect('s1');
  await stage.docker.getNetwork(networks.byHand).connect({ Container: `${cluster.name}-s1` });
  const expected = { ...first, networks: [...before, networks.byHand].sort() };
  await cluster.succeed('scale', '2');
  expect(await inspect('s2')).toEqual(expected);
  await cluster.succeed('deploy', await imageWith(stage, 'next', 'ENV VERSION=2'), '--at-a-time', '2');
  expect([await inspect('s3'), await inspect('s4')]).toEqual([expected, expected]);
  expect(await responseBody()).toMatchObject({ A: '1', VERSION: '2', secret: SECRET.toString('latin1') });
});

it('the same options change nothing, and what is taken off is gone', async () => {
  expect(await cluster.succeed('up', ...options())).toContain('(no changes)');
  await cluster.succeed(
    ...['up', '--nodes', '1', '--memory', '0', '--cpus', '0', '--label-rm', 'team', '--env-rm', 'A'],
    ...['--network-rm', networks.given],
  );
  expect(await inspect('s1')).toMatchObject({ Memory: 0, NanoCpus: 0, team: undefined });
  expect((await inspect('s1')).networks).toEqual([cluster.name, networks.byHand].sort());
  expect(await responseBody()).not.toHaveProperty('A');
});

it("logs --app has the app's lines alone, as it wrote them", async () => {
  await responseBody('/hello');
  const written = '{"url":"/hello","odd":"serf: €"}\n';
  await until('the line', () => cluster.succeed('logs', '--app'), {
    // A balancer may send a request again.
    accept: (text) => text !== '' && text.replaceAll(written, '') === '',
  });
  expect(await cluster.succeed('logs', 's1')).toContain('"msg":"the app is ready"');
});

it('a worker without a port is scaled, shown and drained, and finishes its job', async () => {
  const work = [
    '-e',
    'ROLLCALL_PORT=none',
    '-e',
    'ROLLCALL_COMMAND=sh worker.sh',
    '-e',
    'ROLLCALL_DRAIN_SECONDS=60',
  ];
  const code = ['-v', `${join(directory, 'app')}:/app:ro`];
  await cluster.succeed('up', '--service', 'jobs', '--nodes', '1', ...work, ...code);
  await cluster.succeed('scale', '2', '--service', 'jobs');
  // The balancer's status may be a little old.
  const { nodes } = await until('no balancer to complain', () => cluster.ps(), {
    accept: ({ refused }) => refused.length === 0,
  });
  expect(nodes.filter(({ service }) => service === 'jobs')).toMatchObject([
    { node: 'jobs1', phase: 'running', seenBy: { ha: null } },
    { node: 'jobs2', phase: 'running', seenBy: { ha: null } },
  ]);
  expect(await cluster.succeed('why', 'jobs2')).toContain('Now: jobs2 is running as a worker.');

  expect(await cluster.succeed('drain', 'jobs2')).toBe('jobs2 is drained: its app has exited\n');
  const finished = '{"finished":true}\n';
  await until('its last line', () => cluster.succeed('logs', 'jobs2', '--app'), {
    accept: (text) => text === finished,
  });
  await cluster.succeed('drain', 'jobs2', '--undo');
  await cluster.succeed('scale', '1', '--service', 'jobs');
  expect(Object.keys(await cluster.containers())).toEqual(['ha', 'jobs1', 's1']);
});
