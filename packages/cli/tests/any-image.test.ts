import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { execIn } from '@rollcall/docker';
import { AMPLE_TIME, buildExample, request, Stage, withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { appImage, ClusterUnderTest, lostDuring } from './cluster-under-test.ts';

let stage: Stage;
let cluster: ClusterUnderTest;

beforeAll(async () => {
  stage = await Stage.open('any-image');
  cluster = await ClusterUnderTest.open(stage);
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

/** Another Node than the runtime's. */
async function node22(): Promise<Buffer> {
  const directory = await stage.directory();
  const name = `node-linux-${process.arch}`;
  await promisify(execFile)('npm', ['install', '--no-bin-links', '--prefix', directory, `${name}@22.24.0`]);
  return await readFile(join(directory, 'node_modules', name, 'bin/node'));
}

/** Most of the toolchain's files are its own sources and tests. */
const UNUSED_GO = ['api/*', 'test/*', 'src/cmd/*', 'src/*/testdata/*', 'src/*_test.go'].map(
  (path) => `-o 'Dpkg::Options::=--path-exclude=/usr/share/go-*/${path}'`,
);
/** Each build compiles the standard library, which is much faster without optimization and debug information. */
const GOLANG = `${withPackages([...UNUSED_GO, 'golang-go'], 'rollcall/debian:trixie')}
ENV GOGC=400 GOFLAGS="'-gcflags=all=-N -l -dwarf=false' -ldflags=-s"`;

/** What the kernel reports about the process whose command line starts with `command`. */
async function appProcess(node: string, command: string) {
  const container = stage.docker.getContainer(`${cluster.name}-${node}`);
  const busybox = async (...words: string[]) =>
    (await execIn(container, ['/opt/rollcall/bin/busybox', ...words])).stdout;
  const processes = await busybox('ps', '-o', 'pid,args');
  const [, pid] = new RegExp(`^ *(\\d+) ${command}$`, 'm').exec(processes) ?? [];
  const environment = await busybox('cat', `/proc/${pid}/environ`);
  return {
    user: Number(await busybox('stat', '-c', '%u', `/proc/${pid}`)),
    directory: (await busybox('readlink', `/proc/${pid}/cwd`)).trim(),
    variables: environment.match(/(?<=^|\0)\w+(?==)/g)?.sort(),
  };
}

describe('an image without the Rollcall runtime', () => {
  /** What every container has, and what `up` sets. */
  const usual = [
    ...['HOME', 'HOSTNAME', 'PATH', 'PORT', 'ROLLCALL_PORT', 'ROLLCALL_ROUTE', 'ROLLCALL_SERVICE'],
    'X_ROLLCALL_RELEASE',
    ...Object.keys(AMPLE_TIME),
  ].sort();

  it.each([
    {
      service: 'go',
      build: async () => buildExample(stage, 'go', { golang: await stage.image('golang', GOLANG) }),
      command: '/server',
      body: { host: 'go1' },
      app: { user: 65534, directory: '/', variables: usual },
    },
    {
      service: 'musl',
      build: () => appImage(stage, 'musl'),
      command: '/server',
      body: { user: 0 },
      app: { user: 0, directory: '/' },
    },
    {
      service: 'node',
      build: async () =>
        buildExample(stage, 'node', { node: await appImage(stage, 'node', { node: await node22() }) }),
      command: 'node server.mjs',
      body: { host: 'node1', node: 'v22.24.0' },
      app: { user: 1000, directory: '/app', variables: [...usual, 'X_ROLLCALL_STOP_SIGNAL'] },
    },
  ])('$service is served, scaled, and stopped without a lost request', async (expected) => {
    const { service, build, command } = expected;
    const route = `${service}.test`;
    await cluster.up('--service', service, '--image', await build(), '--route', route, '--nodes', '1');
    const response = await request(`http://127.0.0.1:${cluster.http}/`, { headers: { host: route } });
    expect(response.json()).toMatchObject(expected.body);
    expect(await appProcess(`${service}1`, command)).toMatchObject(expected.app);

    const lost = await lostDuring(cluster, async () => {
      await cluster.succeed('scale', '2', '--service', service);
      await cluster.succeed('scale', '1', '--service', service);
    }, [route, route]);
    expect(lost).toEqual([]);
  });
});
