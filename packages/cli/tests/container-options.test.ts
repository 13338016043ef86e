import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AMPLE_TIME, request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest, imageWith, PATIENCE } from './cluster-under-test.ts';
import { run, succeed } from './terminal.ts';

/** Responds with what the app observes in its container. */
const SERVER = `
const fs = require('node:fs');
const read = (path) => (fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : '');
const megabytes = (path) => { const { blocks, bsize } = fs.statfsSync(path); return (blocks * bsize) / 2 ** 20; };
const canWrite = (path) => { try { fs.writeFileSync(path + '/probe', ''); return true; } catch { return false; } };
require('node:http').createServer((_, response) => response.end(JSON.stringify({
  args: process.argv.slice(2),
  viaEntrypoint: process.env.VIA_ENTRYPOINT === 'yes',
  user: process.getuid() + ':' + process.getgid(),
  shm: megabytes('/dev/shm'),
  scratch: fs.existsSync('/scratch') && megabytes('/scratch'),
  writable: ['/tmp', '/scratch', process.env.HOME].map(canWrite),
  db: read('/etc/hosts').match(/^\\S+(?=\\sdb\\.test$)/gm),
  capabilities: BigInt('0x' + /CapBnd:\\s(\\w+)/.exec(read('/proc/self/status'))[1]).toString(2),
  core: /core file size +(\\w+) +(\\w+)/.exec(read('/proc/self/limits')).slice(1),
  secret: read('/run/secrets/key'),
}))).listen(process.env.PORT);`;

const fileStep = (path: string, text: string) =>
  `RUN echo ${Buffer.from(text).toString('base64')} | base64 -d > ${path} && chmod 755 ${path}`;

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
let image: string;
let secret: string;

beforeAll(async () => {
  stage = await Stage.open('container-options');
  cluster = await ClusterUnderTest.open(stage);
  const dockerfile = [
    `FROM ${await stage.nodeImage()}`,
    fileStep('/server.js', SERVER),
    fileStep('/entrypoint.sh', '#!/bin/sh\nexport VIA_ENTRYPOINT=yes\nexec "$@"\n'),
    'EXPOSE 8000',
    'ENTRYPOINT ["/entrypoint.sh"]',
    'CMD ["node", "/server.js", "from-image"]',
  ];
  image = await stage.image('app', dockerfile.join('\n'));
  stage.ownImage(`${image}:node`);
  secret = join(await stage.directory(), 'key');
  await writeFile(secret, 's3cret');
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

/** The common options come first, because the words may include `--`. */
const upLine = (...words: string[]) => [
  'up',
  '--cluster',
  cluster.name,
  '--watch',
  '0',
  ...PATIENCE,
  ...words,
];
const up = (...words: string[]) => succeed(...upLine(...words));

const observed = () =>
  until('a response', async () => {
    const response = await request(`http://127.0.0.1:${cluster.http}/`);
    return response.status === 200 && response.json<Record<string, unknown>>();
  });

/** Those of the balancer, then of the node. */
async function logOptions() {
  const ids = Object.values(await cluster.containers());
  const containers = await Promise.all(ids.map((id) => stage.docker.getContainer(id).inspect()));
  return containers.map(({ HostConfig }) => HostConfig.LogConfig?.Config);
}

const DEFAULT_CAP = { 'max-size': '10m', 'max-file': '3' };
const ARGS = ['--port', '', 'two  words', `"it's" $HOME \\`, 'line\nbreak', '--', '007'];

const options = () => [
  ...['--user', '1234:5678', '--shm-size', '32m', '--read-only', '--tmpfs', '/scratch:size=8m,mode=1777'],
  ...['--add-host', 'db.test:192.0.2.1', '--add-host', 'db.test=[2001:db8::1]'],
  ...['--cap-drop', 'ALL', '--cap-add', 'cap_kill', '--ulimit', 'core=0:4096'],
  ...['--log-opt', 'max-size=1m', '--secret', `id=key,src=${secret}`],
  ...['--', 'node', '/server.js', ...ARGS],
];

it('the app observes each option, and its command runs through the ENTRYPOINT', async () => {
  const time = Object.entries(AMPLE_TIME).flatMap(([name, value]) => ['-e', `${name}=${value}`]);
  const ports = ['--http', cluster.http, '--stats', cluster.stats];
  await up(...ports, ...time, '--nodes', '1', '--image', image, ...options());
  expect(await observed()).toEqual({
    args: ARGS,
    viaEntrypoint: true,
    user: '1234:5678',
    shm: 32,
    scratch: 8,
    writable: [false, true, true],
    db: ['192.0.2.1', '2001:db8::1'],
    // CAP_KILL is bit 5.
    capabilities: '100000',
    core: ['0', '4096'],
    secret: 's3cret',
  });
  expect(await logOptions()).toEqual([DEFAULT_CAP, { 'max-size': '1m' }]);
});

it('the same options change nothing', async () => {
  expect(await up(...options())).toContain('(no changes)');
});

it("--entrypoint replaces the image's, and the other options are kept", async () => {
  const before = await observed();
  await up('--entrypoint', 'node', '--', '/server.js', 'direct');
  expect(await observed()).toEqual({ ...before, args: ['direct'], viaEntrypoint: false });
});

it('the CMD of an image built on rollcall/webapp is the app, also with a read-only root', async () => {
  const lines = [`COPY --from=${image} /server.js /app/`, 'CMD ["node", "server.js", "from-cmd"]'];
  await up('--image', await imageWith(stage, 'cmd', lines.join('\n')), '--entrypoint-rm', '--command-rm');
  expect(await observed()).toMatchObject({
    args: ['from-cmd'],
    writable: [false, true, true],
    secret: 's3cret',
  });
});

it('each option can be removed', async () => {
  await up(
    ...['--image', image, '--user-rm', '--shm-size', '0', '--no-read-only', '--tmpfs-rm', '/scratch'],
    ...[
      '--add-host-rm',
      'db.test',
      '--cap-rm',
      'ALL,KILL',
      '--ulimit-rm',
      'core',
      '--log-opt-rm',
      'max-size',
    ],
    // Not a removal: it must not hide the secret.
    ...['--tmpfs', '/run'],
  );
  expect(await observed()).toEqual({
    args: ['from-image'],
    viaEntrypoint: true,
    user: '0:0',
    shm: 64,
    scratch: false,
    writable: [true, false, true],
    db: null,
    capabilities: expect.stringMatching(/1.*1/),
    core: expect.not.arrayContaining(['4096']),
    secret: 's3cret',
  });
  expect(await logOptions()).toEqual([DEFAULT_CAP, DEFAULT_CAP]);
});

it('an option that the engine rejects leaves the running node alone', async () => {
  const before = await cluster.containers();
  const { code, stderr } = await run(...upLine('--log-opt', 'max-sise=1m'));
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('max-sise') });
  expect(await cluster.containers()).toEqual(before);
});
