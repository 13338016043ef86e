import { CliError, type Engine, type EngineContainer } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { ClusterLock, type LockTimes } from './lock.ts';

const times: LockTimes = { heartbeatMs: 5, silenceMs: 60, retryMs: 2 };

afterEach(() => {
  vi.useRealTimers();
});

/** The part of an engine that a lock uses: containers by name, each with one file. */
class FakeEngine implements Pick<Engine, 'reserve' | 'containers' | 'putFile' | 'readFile' | 'remove'> {
  readonly #all = new Map<string, EngineContainer>();
  readonly #files = new Map<string, string>();
  readonly claims = new Map();
  readonly volumes = {
    list: async () => [...this.claims.values()],
    ensure: async (volume: { name: string; labels: object }) => void this.claims.set(volume.name, volume),
    exists: async (name: string) => this.claims.has(name),
  };
  removeVolume = async (name: string) => this.claims.delete(name);
  #lastId = 0;
  #onFile: () => void = () => undefined;

  /** Resolves when a file has been put. */
  nextFile(): Promise<void> {
    return new Promise((resolve) => {
      this.#onFile = resolve;
    });
  }

  async reserve(name: string, labels: Readonly<Record<string, string>>) {
    if ([...this.#all.values()].some((each) => each.name === name)) return undefined;
    this.#lastId += 1;
    const id = String(this.#lastId);
    const plain = { imageId: 'x', networkMode: '', networks: [], published: [], mounts: [] };
    this.#all.set(id, { ...plain, id, name, labels, state: 'created', createdAt: new Date(0) });
    return id;
  }
  async containers() {
    return [...this.#all.values()];
  }
  async putFile(id: string, { content }: { readonly content: string | Buffer }) {
    if (this.#all.has(id)) this.#files.set(id, String(content));
    else throw new CliError('ENGINE_FAILED', 'no such container', { cause: { statusCode: 404 } });
    this.#onFile();
  }
  async readFile(id: string) {
    return this.#files.get(id);
  }
  async remove(id: string) {
    this.#all.delete(id);
  }
}

function setUp() {
  const fake = new FakeEngine();
  const progress = recordedProgress();
  const { signal } = new AbortController();
  const take = (command: string) =>
    ClusterLock.take(fake as unknown as Engine, 'blue', { command, progress, signal, times });
  return { fake, take, output: () => [...new Set(progress.lines)].join('\n') };
}

const holder = (more: object) => ({
  'rollcall.lock': JSON.stringify({ command: 'up', user: 'anna', host: 'far', pid: 1, ...more }),
});

it('a command waits until another one has released it, and names that one', async () => {
  const { fake, take, output } = setUp();
  vi.useFakeTimers({ toFake: ['performance'] });
  const first = await take('deploy');
  const second = take('up');
  const order: string[] = [];
  void second.then(() => order.push('taken'));
  // The limit passes several times, but never without a heartbeat.
  for (let round = 0; round < 5; round += 1) {
    await fake.nextFile();
    vi.advanceTimersByTime(times.silenceMs - 1);
  }
  order.push('released');
  await first.release();
  await (await second).release();
  expect(order).toEqual(['released', 'taken']);
  expect(output()).toMatch(/^waiting for `rollcall deploy` \(.+@\S+\) to finish$/);
});

it('is free at once when its process was killed on this machine', async () => {
  const { fake, take } = setUp();
  await (await take('up')).release();
  // The label of a process that is gone: this one's, with a process ID that no system assigns.
  let label = '';
  await ClusterLock.take(
    {
      volumes: new FakeEngine().volumes,
      remove: async () => undefined,
      putFile: async () => undefined,
      reserve: async (_name: string, labels: Record<string, string>) => {
        label = labels['rollcall.lock'] ?? '';
        return 'x';
      },
    } as unknown as Engine,
    'blue',
    { command: 'up', progress: recordedProgress(), signal: new AbortController().signal, times },
  );
  const killed = JSON.stringify({ ...JSON.parse(label), pid: 2 ** 30 });
  await fake.reserve('rollcall.lock.blue', { 'rollcall.lock': killed });
  // No time passes without a heartbeat.
  vi.useFakeTimers({ toFake: ['performance'] });
  await (await take('down')).release();
});

it('is taken over from a suspended machine, whose command is aborted when it continues', async () => {
  const { fake, take } = setUp();
  await fake.reserve('rollcall.lock.blue', holder({}));
  const lock = await take('up');
  // Simulate a suspension of this process.
  fake.claims.clear();
  for (const { id } of await fake.containers()) await fake.remove(id);
  await new Promise((resolve) => lock.lost.addEventListener('abort', resolve));
  expect(lock.lost.reason).toMatchObject({ code: 'CLUSTER_TAKEN_OVER' });
});

it('does not touch a container with its name that is not a lock', async () => {
  const { fake, take } = setUp();
  await fake.reserve('rollcall.lock.blue', {});
  await expect(take('up')).rejects.toMatchObject({ code: 'NAME_TAKEN' });
});

it('stays with its holder when a prune removes its container', async () => {
  const { fake, take } = setUp();
  vi.useFakeTimers({ toFake: ['performance', 'Date'] });
  const first = await take('restore');
  for (const { id } of await fake.containers()) await fake.remove(id);
  const second = take('deploy');
  await fake.nextFile();
  expect((await fake.containers())[0]?.labels['rollcall.lock']).toContain('"restore"');
  expect(first.lost.aborted).toBe(false);
  await first.release();
  await (await second).release();
  expect([await fake.containers(), fake.claims.size]).toEqual([[], 0]);
});

it('is taken over from a holder that has died after a prune', async () => {
  const { fake, take } = setUp();
  await fake.volumes.ensure({ name: 'claim', labels: holder({}) });
  await (await take('up')).release();
  expect(fake.claims.size).toBe(0);
});
