/** Holds the simulator's engine to the behavior of Docker. Reboots and prunes need an engine of their own. */

import {
  type DesiredContainer,
  type Engine,
  isAnonymous,
  isWrapped,
  keptName,
  type Spec,
  wrapLabels,
} from '@rollcall/deploy';
import { connectTo } from '@rollcall/drivers';
import { hostImage, NestedEngine, Stage, until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createRecipe } from '../../../packages/drivers/src/images/wrap/wrap-recipe.ts';
import { memoryEngine } from '../src/memory-engine.ts';
import { MemoryHost } from '../src/memory-host.ts';
import { MemoryNodes } from '../src/memory-nodes.ts';

const CLUSTER = 'contract';
const FAILED = { code: 'ENGINE_FAILED' };
/** A program that behaves like the simulator's apps. */
const APP = `test "$FLAW" = crash && exit 1
trap 'sleep \${JOB_SECONDS:-0}; exit 143' TERM; echo listening; sleep 600 & wait`;

interface Machine {
  engine: Engine;
  /** Builds an image with a health check, and with its name in the variable NAME. */
  build(name: string): Promise<unknown>;
  /** Begins a stop, and does not wait for it. */
  interruptStop(id: string): Promise<unknown>;
  prune(): Promise<unknown>;
  cutPower(): Promise<void>;
  close?(): Promise<void>;
}

/** An archive with a shell and `sleep`, and with the directories that a wrap copies from the runtime. */
const FILES = `mkdir -p /empty/opt /empty/run /empty/var/log
tar -chf /files.tar /bin/sh /bin/sleep /bin/true $(ldd /bin/sleep | grep -o '/[^ ]*') -C /empty opt run var`;

async function docker(): Promise<Machine> {
  const stage = await Stage.open('engine-contract');
  const [image, dataDirectory] = await Promise.all([hostImage(stage), stage.memoryVolume('data')]);
  // This keeps the volume's files during a power cut.
  await stage.run({ image, binds: [`${dataDirectory}:/data`], cmd: ['sleep', 'infinity'] });
  const nested = await NestedEngine.start(stage, { image, dataDirectory, prepare: FILES });
  const machine: Machine = {
    engine: await connectTo(nested.address),
    build(name) {
      const changes = [`ENV NAME=${name}`, 'CMD ["true"]', 'HEALTHCHECK --interval=1h CMD ["true"]'];
      return nested.run('docker', 'import', ...changes.map((each) => `--change=${each}`), '/files.tar', name);
    },
    async interruptStop(id) {
      void machine.engine.stop(id).catch(() => undefined);
      await until('the job', async () => (await nested.run('docker', 'top', id)).includes('sleep 500'));
    },
    prune: () => nested.run('docker', 'image', 'prune', '-af'),
    async cutPower() {
      await nested.container.kill();
      await nested.container.waitForExit();
      await nested.container.start();
      machine.engine = await until('the engine', () => connectTo(nested.address), { limitMs: 300_000 });
    },
    close: () => stage.close(),
  };
  return machine;
}

async function simulator(): Promise<Machine> {
  const host = new MemoryHost();
  const sleep = async (ms: number) => host.advanceTo(host.now + ms);
  const config = { Cmd: ['true'], Healthcheck: { Test: ['CMD', 'true'] } };
  return {
    engine: memoryEngine(host, new MemoryNodes(host), { call: async (_, effect) => effect(), sleep }),
    build: async (name) => host.images.add(name, { ...config, Env: [`NAME=${name}`] }, 0),
    interruptStop: async (id) => host.stop(id),
    prune: async () => host.images.prune(),
    cutPower: async () => host.reboot(),
  };
}

describe.each([
  ['Docker', docker],
  ['the simulator', simulator],
])('%s', (_, open) => {
  let machine: Machine;
  let engine: Engine;

  beforeAll(async () => {
    machine = await open();
    ({ engine } = machine);
    await Promise.all([machine.build('app:1'), engine.createNetwork(CLUSTER, { owner: 'test' })]);
  });
  afterEach(
    async () => void (await Promise.all((await engine.containers()).map(({ id }) => engine.remove(id)))),
  );
  afterAll(() => machine?.close?.());

  const idOf = async (image: string) => (await engine.imageId(image)) ?? '';
  const find = async (id: string) => (await engine.containers()).find((each) => each.id === id);
  const namesOf = async (id: string) =>
    (await engine.images()).find((each) => each.id === id)?.names.toSorted();

  async function create(node: string, keys: Partial<Spec> = {}, more: Partial<DesiredContainer> = {}) {
    const spec = { image: 'app:1', env: {}, service: 'db', command: ['sh', '-c', APP], ...keys };
    return await engine.create(CLUSTER, {
      node,
      role: 'plain',
      spec,
      imageId: await idOf(spec.image),
      ...more,
    });
  }

  /** Returns when the program handles SIGTERM. */
  async function start(id: string): Promise<string> {
    await engine.start(id);
    await until('its first line', async () => {
      for await (const line of engine.logs(id, { follow: false, tail: 1 })) return line;
      return undefined;
    });
    return id;
  }

  it('starts and stops idempotently, and runs commands only in between', async () => {
    const id = await create('db1', { extras: { restartPolicy: 'on-failure:3', stopSeconds: 0 } });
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
    expect((await find(id))?.state).toBe('exited');
  });

  it.each([
    ['waits for a job', '1', 300, 143],
    ['kills a job after the timeout', '500', 1, 137],
  ])('%s when it stops a container', async (_, JOB_SECONDS, stopSeconds, exitCode) => {
    const id = await start(await create('db1', { env: { JOB_SECONDS }, extras: { stopSeconds } }));
    await engine.stop(id);
    expect(await engine.life(id)).toMatchObject({ state: 'exited', exitCode });
  });

  it('renames a container and changes its policy while it is stopping', async () => {
    const id = await start(
      await create('db1', { env: { JOB_SECONDS: '500' }, extras: { stopSeconds: 600 } }),
    );
    await machine.interruptStop(id);
    await engine.rename(id, 'leaving');
    expect(await engine.setRestartPolicy(id, 'no')).toBe('unless-stopped');
    await engine.start(id);
    expect(await find(id)).toMatchObject({ name: 'leaving', state: 'running' });
    await expect(engine.rename(await create('db1'), 'leaving')).rejects.toMatchObject(FAILED);
  });

  it('restarts a container that crashes, until it is stopped', async () => {
    const id = await create('db1', { env: { FLAW: 'crash' } });
    await engine.start(id);
    await until('a crash', async () => (await engine.life(id)).state === 'restarting');
    await engine.stop(id);
    expect(await until('the stop', async () => (await engine.life(id)).state === 'exited')).toBe(true);
  });

  it('follows the log of a one-off container until it exits', async () => {
    const id = await create('job', {}, { oneOff: { command: ['sh', '-c', 'echo done'] } });
    await engine.start(id);
    const lines = [];
    for await (const line of engine.logs(id, { follow: true, tail: 'all' })) lines.push(line);
    expect(lines).toHaveLength(1);
    await until('its exit', async () => (await engine.life(id)).state === 'exited');
  });

  it("reports a container's files, variables, health check and image", async () => {
    const id = await create('db1', { env: { A: '1' } });
    const file = { path: '/etc/new/key', content: 'secret', mode: 0o400, owner: 0 };
    await engine.putFile(id, file);
    expect([await engine.readFile(id, file.path), await engine.fileSize(id, file.path)]).toEqual([
      'secret',
      6,
    ]);
    expect(await engine.readFile(id, '/absent')).toBeUndefined();
    expect((await engine.creation(id))?.env).toMatchObject({ A: '1', NAME: 'app:1' });
    expect(await engine.userOf(id)).toBe('');
    expect(await engine.health(id)).toEqual({ status: 'starting', command: ['true'], timeoutMs: 30_000 });
    expect([await engine.runsImage(id, 'app:1'), await engine.runsImage(id, 'absent')]).toEqual([
      true,
      false,
    ]);
    const newer = await create('db2');
    expect((await engine.containers()).map((each) => each.id)).toEqual([newer, id]);
    await engine.remove(id);
    // This is how a command notices that it has lost the lock.
    await expect(engine.putFile(id, file)).rejects.toMatchObject({ cause: { statusCode: 404 } });
  });

  it('hands an anonymous volume to a successor, and deletes only one that was never used', async () => {
    const volumes = { '/data': '/data' };
    const [used, unused] = [await start(await create('db1', { volumes })), await create('db2', { volumes })];
    const mounts = [(await find(used))?.mounts ?? [], (await find(unused))?.mounts ?? []].flat();
    expect(mounts.map(isAnonymous)).toEqual([true, true]);
    const [data = '', empty = ''] = mounts.map(({ source }) => source);
    const successor = await create('db3', { volumes }, { inheritedVolumes: { '/data': `${data}:/data` } });
    expect((await find(successor))?.mounts).toEqual([mounts[0]]);
    expect(await engine.removeVolume(data)).toBe(false);
    for (const id of [used, unused, successor]) await engine.remove(id);
    expect([await engine.volumes.exists(data), await engine.volumes.exists(empty)]).toEqual([true, false]);
    expect(await engine.removeVolume(data)).toBe(true);
  });

  it('reserves a name once, removes it by name, and tolerates a missing container except for a start', async () => {
    const name = `${CLUSTER}-db1`;
    const id = (await engine.reserve(name, {})) ?? '';
    expect(await engine.reserve(name, {})).toBeUndefined();
    await expect(create('db1')).rejects.toMatchObject(FAILED);
    await engine.remove(name);
    expect(await find(id)).toBeUndefined();
    await Promise.all([engine.remove(id), engine.stop(id)]);
    expect(await engine.setRestartPolicy(id, 'no')).toBeUndefined();
    await expect(engine.start(id)).rejects.toMatchObject(FAILED);
    await expect(engine.life(id)).rejects.toMatchObject(FAILED);
  });

  it('creates a network once', async () => {
    expect((await engine.network(CLUSTER))?.labels).toEqual({ owner: 'test' });
    expect(await engine.network('absent')).toBeUndefined();
    await expect(engine.createNetwork(CLUSTER, {})).rejects.toMatchObject(FAILED);
  });

  it('adds files to a volume without losing the others', async () => {
    const { volumes } = engine;
    expect((await volumes.readFiles('files')).size).toBe(0);
    for (const files of [{ a: '1', b: '1' }, { b: '' }]) {
      await volumes.ensure({ name: 'files' });
      await volumes.writeFiles('files', new Map(Object.entries(files)));
    }
    expect(Object.fromEntries(await volumes.readFiles('files'))).toEqual({ a: '1', b: '' });
    await volumes.discard('files');
    expect(await volumes.exists('files')).toBe(false);
  });

  it('starts containers after a power cut as their policies specify', async () => {
    const histories = {
      created: async () => undefined,
      running: start,
      stopped: async (id: string) => await engine.stop(await start(id)),
      stopping: async (id: string) => await machine.interruptStop(await start(id)),
    };
    const prepared = ['no', 'always', 'unless-stopped', 'on-failure'].flatMap((restartPolicy) =>
      Object.entries(histories).map(async ([name, reach]) => {
        const env = { JOB_SECONDS: name === 'stopping' ? '500' : '0' };
        await reach(
          await create(`${restartPolicy}-${name}`, { env, extras: { restartPolicy, stopSeconds: 600 } }),
        );
      }),
    );
    await Promise.all(prepared);
    const retired = await create('retired', { extras: { restartPolicy: 'always' } });
    await histories.stopped(retired);
    await engine.setRestartPolicy(retired, 'no');
    await machine.cutPower();
    ({ engine } = machine);
    const running = (await engine.containers()).filter(({ state }) => state === 'running');
    expect(running.map(({ name }) => name.slice(CLUSTER.length + 1)).sort()).toEqual([
      ...['always-running', 'always-stopped', 'always-stopping'],
      ...['on-failure-running', 'on-failure-stopped', 'on-failure-stopping'],
      'unless-stopped-running',
    ]);
    expect((await engine.life(`${CLUSTER}-no-running`)).exitCode).toBe(255);
  });

  it('moves tags, and removes an image with its last tag unless a container has it', async () => {
    await machine.build('app:2');
    const imageId = await idOf('app:2');
    const kept = keptName(CLUSTER, imageId);
    const id = await create('db1', { image: 'app:2' });
    expect(await namesOf(imageId)).toEqual(['app:2', kept]);
    await engine.tagImage('app:1', 'app:2');
    expect(await engine.imageContent('app:2')).toEqual(await engine.imageContent('app:1'));
    expect(await engine.imageContent(imageId)).not.toEqual(await engine.imageContent('app:1'));
    await engine.removeUnusedImage(kept);
    expect(await namesOf(imageId)).toEqual([kept]);
    await engine.remove(id);
    for (const name of [kept, kept]) await engine.removeUnusedImage(name);
    expect(await engine.imageId(imageId)).toBeUndefined();
    await expect(engine.tagImage(imageId, 'app:3')).rejects.toMatchObject(FAILED);
    await expect(create('db1', {}, { imageId })).rejects.toMatchObject({ code: 'IMAGE_ABSENT' });
    expect(await engine.reserve('pin', {}, imageId)).toBeUndefined();
  });

  it('prunes the original of a pinned wrap, and all names but one of an image in use', async () => {
    await Promise.all([machine.build('rollcall/runtime'), machine.build('app:4')]);
    const original = (await engine.finishedImage('app:4')) ?? expect.unreachable();
    const recipe = createRecipe(original, 'rollcall/runtime', undefined);
    const { finishedId, dockerfile } = recipe;
    const unused = {
      runtimeId: '',
      source: '',
      content: '',
      inputs: '',
      isAutomatic: true,
      hasLocalRuntime: true,
    };
    const labels = wrapLabels({ ...unused, finishedId, dockerfile, tag: 'app:4-node' });
    const wrapped = await engine.buildImage('app:4-node', recipe, labels);
    expect([await engine.hasRuntime('app:4'), await engine.hasRuntime(wrapped)]).toEqual([false, true]);
    expect(await isWrapped(engine, wrapped, labels)).toBe(true);
    expect(await engine.imageVariables(wrapped)).toMatchObject({ NAME: 'app:4' });
    expect(await engine.imageVolumes(wrapped)).toEqual([]);

    for (const name of ['z:1', 'm:1']) await engine.tagImage(wrapped, name);
    await engine.reserve('pin', {}, wrapped);
    await machine.prune();
    expect(await engine.images()).toMatchObject([{ id: wrapped, names: ['z:1'], labels }]);
    expect(await engine.imageId(original.id)).toBeUndefined();
  });
});
