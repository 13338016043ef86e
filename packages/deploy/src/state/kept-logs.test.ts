import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import type { VolumeStore } from '../engine/volume-store.ts';
import type { FoundContainer } from '../model/container.ts';
import { engineContainer, foundContainer } from '../model/test-containers.ts';
import { recordedProgress } from '../support/test-progress.ts';
import { keepLogs } from './kept-logs.ts';
import { earlierLogs, type LogQuery, parseSince } from './log-query.ts';

const time = (second: number) => new Date(second * 1000).toISOString().replace('Z', '000000Z');

/** A cluster whose containers log one line per second. */
function setUp() {
  const files = new Map<string, Buffer>();
  const reads: string[] = [];
  let [second, output] = [0, [] as string[]];
  const volumes: Partial<VolumeStore> = {
    exists: async () => files.size > 0,
    open: (_volume, _access, use) =>
      use({
        async read(name) {
          reads.push(name);
          return files.get(name);
        },
        async write(written) {
          for (const [name, bytes] of written) files.set(name, bytes);
        },
      }),
  };
  const engine: Partial<Engine> = {
    volumes: volumes as VolumeStore,
    async *stdout() {
      for (const text of output) yield { at: time(++second), bytes: Buffer.from(text, 'latin1') };
    },
    async *logs() {},
  };
  const cluster = {
    name: 'shop',
    engine: engine as Engine,
    progress: recordedProgress(),
    all: [engineContainer('live')],
  };
  const keep = async (node: string, release: number, lines = [node], more: Partial<FoundContainer> = {}) => {
    output = lines;
    await keepLogs(cluster, [foundContainer(node, { spec: { image: 'shop', env: {}, release }, ...more })]);
  };
  const show = async (query: Partial<LogQuery> = {}) => {
    const lines = await earlierLogs(cluster, {
      name: undefined,
      since: '',
      tail: 'all',
      app: false,
      ...query,
    });
    return lines?.map(({ bytes }) => bytes.toString('latin1'));
  };
  return { keep, show, files, reads, volumes, warnings: cluster.progress.lines };
}

it('keeps the last megabyte of a log, byte for byte, and skips a line that is larger', async () => {
  const { keep, show } = setUp();
  await keep('s1', 1, ['a'.repeat(600_000), 'b'.repeat(600_000), 'c'.repeat(1_000_001), '\xff\0\n']);
  expect((await show())?.map((line) => line.slice(0, 3))).toEqual(['bbb', '\xff\0\n']);
});

it('keeps six releases of each service, and frees the space of older ones', async () => {
  const { keep, show, files } = setUp();
  await keep('db1', 1, ['db1'], { service: 'db' });
  for (let release = 1; release <= 9; release++) await keep(`s${release}`, release);
  expect(await show()).toEqual(['db1', 's4', 's5', 's6', 's7', 's8', 's9']);
  expect([...files].filter(([name, bytes]) => name.startsWith('log') && bytes.length > 0)).toHaveLength(7);
});

it('keeps 100 logs, and does not let failed deploys displace an earlier release', async () => {
  const { keep, show } = setUp();
  await keep('good', 1);
  for (let attempt = 1; attempt <= 110; attempt++) await keep(`s${attempt}`, 2);
  expect(await show()).toEqual(['good', ...Array.from({ length: 99 }, (_, index) => `s${index + 12}`)]);
});

it('shows no line twice after an interruption between the save and the removal', async () => {
  const { keep, show } = setUp();
  for (const node of ['s1', 's1', 'live']) await keep(node, 1);
  expect(await show()).toEqual(['s1']);
});

it.each([{ tail: 1 }, { since: time(4) }, { name: 's2', tail: 1 }])(
  'downloads only what %j needs',
  async (query) => {
    const { keep, show, reads } = setUp();
    await keep('s1', 1, ['a', 'b']);
    await keep('s2', 2, ['c', 'd']);
    expect(await show(query)).toEqual(['d']);
    expect(reads).not.toContain('log1');
  },
);

it('does not count hidden lines toward the tail', async () => {
  const { keep, show } = setUp();
  await keep('s1', 1, ['a', 'b']);
  await keep('s2', 2, ['serf: ==> Starting Serf agent...', 'c']);
  expect(await show({ tail: 2, hidesRoutine: true })).toEqual(['b', 'c']);
});

it('distinguishes an unknown name from a log without matching lines', async () => {
  const { keep, show } = setUp();
  await keep('ha', 1, ['request'], { role: 'balancer', service: undefined });
  expect(await show({ name: 'ha', app: true })).toEqual([]);
  expect(await show({ name: 'web' })).toBeUndefined();
});

it('recovers from truncated files', async () => {
  const { keep, show, files } = setUp();
  await keep('s1', 1);
  for (const [name, bytes] of files) files.set(name, bytes.subarray(0, 20));
  await keep('s2', 2);
  expect(await show()).toEqual(['s2']);
});

it('creates no volume for an empty log or a container of Compose', async () => {
  const { keep, files } = setUp();
  await keep('s1', 1, []);
  await keep('s2', 1, ['a'], {
    compose: { project: 'shop', service: 'web', directory: '/', definition: '' },
  });
  expect(files.size).toBe(0);
});

it('only warns if it cannot save', async () => {
  const { keep, volumes, warnings } = setUp();
  volumes.open = () => Promise.reject(new Error('no space left'));
  await keep('s1', 1);
  expect(warnings).toEqual(['Warning: could not keep the logs of s1: no space left']);
});

it.each([
  ['90s', 999_910],
  ['1d1.5h', 908_200],
  ['99999999999d', 0],
  ['1970-01-02T01:00:01.9+01:00', 86_401],
  ['2026-03-01', new Date(2026, 2, 1).getTime() / 1000],
])('parses --since %s', (text, second) => {
  expect(parseSince(text, 1e9)).toBe(time(second));
});

it.each(['', '5', '-5m', '.m', 'yesterday', '2026-02-30', '2026-13-01', '2026-03-01T25:00'])(
  'rejects --since %j',
  (text) => {
    expect(parseSince(text, 1e9)).toBeUndefined();
  },
);
