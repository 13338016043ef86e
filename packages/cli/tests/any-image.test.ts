import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { AMPLE_TIME, request, Stage } from '@rollcall/testkit';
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
  const folder = await stage.folder();
  const name = `node-linux-${process.arch}`;
  await promisify(execFile)('npm', ['install', '--no-bin-links', '--prefix', folder, `${name}@22.24.0`]);
  return await readFile(join(folder, 'node_modules', name, 'bin/node'));
}

describe('an image that knows nothing of Rollcall', () => {
  /** What every container has, and what `up` sets. */
  const usual = [
    ...['HOME', 'HOSTNAME', 'PATH', 'PORT', 'ROLLCALL_PORT', 'ROLLCALL_ROUTE', 'ROLLCALL_SERVICE'],
    ...Object.keys(AMPLE_TIME),
  ].sort();

  it.each<[string, () => Promise<string>, object]>([
    [
      'flask',
      () => appImage(stage, 'flask'),
      {
        ...{ user: 33, zone: 'JST', directory: '/srv' },
        variables: expect.arrayContaining(['LC_ALL', 'TZ']),
      },
    ],
    ['go', () => appImage(stage, 'go'), { user: 0, directory: '/', variables: usual }],
    ['musl', () => appImage(stage, 'musl'), { user: 0, directory: '/', variables: expect.any(Array) }],
    [
      'node',
      async () => appImage(stage, 'node', { node: await node22() }),
      { user: 0, directory: '/app', variables: usual, version: 'v22.24.0' },
    ],
  ])('%s is served, scaled, and stopped without a lost request', async (service, build, expected) => {
    const image = await build();
    const route = `${service}.test`;
    await cluster.up('--service', service, '--image', image, '--route', route, '--nodes', '1');
    const answer = await request(`http://127.0.0.1:${cluster.http}/`, { headers: { host: route } });
    expect(answer.json()).toEqual(expected);

    const lost = await lostDuring(cluster, async () => {
      await cluster.succeed('scale', '3', '--service', service);
      await cluster.succeed('scale', '1', '--service', service);
    }, [route, route]);
    expect(lost).toEqual([]);
  });
});
