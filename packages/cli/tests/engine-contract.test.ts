/** Holds the simulator's engine to the behavior of Docker that a rollout relies on. */
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../src/engine/connect.ts';
import type { Engine } from '../src/engine/engine.ts';
import type { DesiredContainer } from '../src/model/container.ts';
import { isAnonymous } from '../src/model/mounts.ts';
import { memoryEngine } from '../src/simulator/memory-engine.ts';
import { MemoryHost } from '../src/simulator/memory-host.ts';

const IMAGE = 'rollcall/debian:trixie';
let stage: Stage;
let docker: Engine;

beforeAll(async () => {
  [stage, docker] = await Promise.all([Stage.open('engine-contract'), connect()]);
  await docker.createNetwork(stage.id, stage.labels);
});
afterAll(async () => {
  await stage?.close();
  const names = (await docker.images()).flatMap((image) => image.names);
  for (const name of names.filter((each) => each.endsWith(`:${stage.id}`))) await docker.removeImage(name);
});

async function create(engine: Engine, node: string, more: Partial<DesiredContainer> = {}): Promise<string> {
  const spec = {
    image: IMAGE,
    env: {},
    service: 'db',
    command: ['sleep', '600'],
    labels: stage.labels,
    volumes: { '/data': '/data' },
    extras: { restartPolicy: 'on-failure:3', stopSeconds: 0 },
  };
  const imageId = (await engine.imageId(IMAGE)) ?? '';
  return await engine.create(stage.id, { node, role: 'plain', spec, imageId, ...more });
}

const find = async (engine: Engine, id: string) => (await engine.containers()).find((each) => each.id === id);

describe.each([
  ['Docker', () => docker],
  ['the simulator', () => memoryEngine(new MemoryHost(), async (_, effect) => effect())],
])('%s', (_, open) => {
  it('starts and stops idempotently, and runs commands only in between', async () => {
    const engine = open();
    const id = await create(engine, 'db1');
    const seen = [];
    for (const action of ['stop', 'start', 'start', 'stop', 'stop'] as const) {
      await engine[action](id);
      seen.push(`${(await engine.life(id)).state} ${(await engine.exec(id, ['true']))?.exitCode}`);
    }
    expect(seen).toEqual([
      'created undefined',
      'running 0',
      'running 0',
      'exited undefined',
      'exited undefined',
    ]);
    expect(await engine.setRestartPolicy(id, 'no')).toBe('on-failure:3');
    expect(await engine.setRestartPolicy(id, 'always')).toBe('no');
    expect((await find(engine, id))?.state).toBe('exited');
  });

  it('hands an anonymous volume to a successor, and rejects a taken name', async () => {
    const engine = open();
    const { mounts = [] } = (await find(engine, await create(engine, 'db2'))) ?? {};
    expect(mounts.map(isAnonymous)).toEqual([true]);
    const successor = await create(engine, 'db3', {
      inheritedVolumes: { '/data': `${mounts[0]?.source}:/data` },
    });
    expect((await find(engine, successor))?.mounts).toEqual(mounts);
    await expect(create(engine, 'db3')).rejects.toMatchObject({ code: 'ENGINE_FAILED' });
  });

  it('reserves a name once, removes it by name, and tolerates a missing container except for a start', async () => {
    const engine = open();
    const name = `${stage.id}.reserved`;
    const id = (await engine.reserve(name, stage.labels)) ?? '';
    expect(await engine.reserve(name, stage.labels)).toBeUndefined();
    await engine.remove(name);
    expect(await find(engine, id)).toBeUndefined();
    await Promise.all([engine.remove(id), engine.stop(id)]);
    expect(await engine.setRestartPolicy(id, 'no')).toBeUndefined();
    await expect(engine.start(id)).rejects.toMatchObject({ code: 'ENGINE_FAILED' });
  });

  it('adds files to a volume without losing the others', async () => {
    const { volumes } = open();
    const name = `${stage.id}.files`;
    onTestFinished(() => volumes.discard(name));
    expect((await volumes.readFiles(name)).size).toBe(0);
    for (const files of [{ a: '1', b: '1' }, { b: '' }]) {
      await volumes.ensure({ name });
      await volumes.writeFiles(name, new Map(Object.entries(files)));
    }
    expect(Object.fromEntries(await volumes.readFiles(name))).toEqual({ a: '1', b: '' });
  });
});
