/** The transfer of a build reads only the layers that the server lacks, with either image store at each end. */

import {
  hostImage,
  NestedEngine,
  type NestedEngineOptions,
  newestEngineOptions,
  Stage,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { workspace } from './packed.ts';

type Name = 'classic' | 'containerd' | 'server';

// The last tests build on the first.
let stage: Stage;
let shared: string;
let engines: Record<Name, NestedEngine>;

beforeAll(async () => {
  stage = await Stage.open('shipping');
  shared = `${await stage.directory()}:/shared`;
  const start = (name: Name, { binds = [], flags = '', ...options }: NestedEngineOptions) =>
    NestedEngine.start(stage, {
      ...options,
      binds: [...binds, shared],
      flags: `${flags} --host unix:///shared/${name}`,
    });
  const [image, newest] = await Promise.all([hostImage(stage), newestEngineOptions(stage)]);
  const [classic, containerd, server] = await Promise.all([
    start('classic', { image }),
    start('containerd', newest),
    start('server', newest),
  ]);
  engines = { classic, containerd, server };
});

afterAll(() => stage?.close());

/** Builds the image `app-FROM`, sends it, and checks its files at the target. @returns the output */
async function ship(from: Name, to: Name, code: string, network = `container:${engines[from].container.id}`) {
  const name = `app-${from}`;
  // The second tag keeps the base layer while the first moves: https://github.com/moby/buildkit/issues/6521
  await engines[from].run(
    'sh',
    '-ec',
    `mkdir -p /app; cd /app; [ -e base ] || head -c 21M /dev/urandom > base; echo ${code} > code
    printf 'FROM scratch\nCOPY base /\nCOPY code /' > Dockerfile; docker build --quiet --tag ${name} --tag ${name}:${code} .`,
  );
  const laptop = await stage.run({
    image: 'rollcall/webapp',
    user: '0',
    network,
    env: { XDG_CACHE_HOME: '/shared' },
    binds: [shared, `${workspace}:/workspace:ro`],
    entrypoint: [
      'node',
      '/workspace/tools/distribution/tests/ship-build.js',
      name,
      `unix:///shared/${from}`,
      `unix:///shared/${to}`,
    ],
  });
  expect(await laptop.waitForExit(), await laptop.logs()).toBe(0);
  // An export also checks the size of each layer.
  const read = `docker save ${name} > /dev/shm/saved; id=$(docker create ${name} none); docker cp --quiet $id:/code /; docker rm $id > /dev/null; cat /code`;
  expect(await engines[to].run('sh', '-ec', read)).toBe(code);
  expect(await engines[from].run('docker', 'images', '--digests')).not.toContain('127.0.0.1');
  return (await laptop.logs()).trim();
}

test.each([
  ['classic', 'server'],
  ['containerd', 'server'],
  ['containerd', 'classic'],
] as const)('from %s to %s, only the first transfer saves the image', async (from, to) => {
  expect(await ship(from, to, 'one')).toMatch(/^saved\n.* 2 of 2 layers/);
  for (const code of ['two', 'three'])
    expect(await ship(from, to, code)).toMatch(/^sent \S+ 1 of 2 layers, \d kB$/);
});

test.each(['classic', 'containerd'] as const)(
  "a %s engine that cannot reach the command's loopback address saves it",
  async (from) => {
    expect(await ship(from, 'server', 'distant', 'none')).toMatch(/^saved\n.* 1 of 2 layers, \d kB$/);
  },
);

test('a server that has the lower layers in another compression gets them again', async () => {
  await engines.classic.run('sh', '-ec', 'docker save app-containerd > /shared/uncompressed');
  await engines.server.run(
    'sh',
    '-ec',
    'docker image prune --all --force; docker load < /shared/uncompressed',
  );
  expect(await ship('containerd', 'server', 'again')).toMatch(/^saved\n.* 2 of 2 layers/);
});
