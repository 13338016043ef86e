import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import type { Mount } from '../../model/mounts.ts';
import { volumeSource, volumeTarget } from '../../model/mounts.ts';
import { plainContainer } from '../../model/test-containers.ts';
import { dataRisks } from './services.ts';

const ANONYMOUS = 'a'.repeat(64);
const specOf = (volumes: string[]) => ({
  image: 'postgres:17',
  env: {},
  volumes: Object.fromEntries(volumes.map((each) => [volumeTarget(each), each])),
});
const target = (volumes: string[], more = {}) => ({
  service: 'db',
  role: 'plain' as const,
  count: 1,
  spec: specOf(volumes),
  ...more,
});

async function risks(volume: string, targets: ReturnType<typeof target>[], options = {}): Promise<string> {
  const source = volumeSource(volume) ?? ANONYMOUS;
  const type = source.startsWith('/') ? 'bind' : 'volume';
  const mounts: Mount[] = [{ type, source, path: volumeTarget(volume), isWritable: !volume.endsWith(':ro') }];
  const engine = {
    volumes: { exists: async (name: string) => name === 'backup' },
    finishedImage: async (id: string) => ({
      id,
      config: { Volumes: id === 'sha256:old' ? { '/db': {} } : {} },
    }),
  } as Engine;
  const cluster = {
    name: 'rollcall',
    engine,
    containers: [],
    all: [plainContainer('db1', { mounts }, specOf([volume]))],
  };
  const found = await dataRisks(targets, cluster, { imageVolumes: () => [], ...options });
  return found.map(({ text }) => text.replace(ANONYMOUS, 'ID')).join('\n');
}

it.each([
  ['data:/db', ['data:/db', 'logs:/logs'], [], ''],
  ['conf:/conf:ro', [], [], ''],
  ['/srv/db:/db', ['/srv/db/:/db'], [], ''],
  ['/db', [], ['/db/'], ''],
  ['/db', [], undefined, ''],
  ['data:/db', ['pgdata:/db'], [], 'db leaves the volume data, and starts with the empty pgdata at /db'],
  ['data:/db', ['backup:/db'], [], 'db leaves the volume data, and starts with backup at /db'],
  ['data:/db', [], ['/db'], 'db leaves the volume data, and starts with an empty anonymous volume at /db'],
  [
    'data:/db',
    ['data:/bd'],
    [],
    'db mounts the volume data at /bd instead of /db, and may not find its data',
  ],
  ['/srv/db:/db', ['/srv/bd:/db'], [], 'db leaves the host path /srv/db, and starts with /srv/bd at /db'],
  ['/db', ['data:/db'], ['/db'], 'db leaves the anonymous volume ID, and starts with the empty data at /db'],
  ['/db', [], [], 'db leaves the anonymous volume ID at /db'],
  [
    'data:/db/17',
    ['data:/db/17'],
    ['/db'],
    'db gets an empty anonymous volume at /db, and may not find its data in the volume data at /db/17',
  ],
])('from %s to %j, with an image that declares %j', async (before, after, declared, text) => {
  expect(await risks(before, [target(after)], { imageVolumes: () => declared })).toBe(text);
});

it('marks an anonymous volume that the successor does not inherit', async () => {
  const text = 'db leaves the anonymous volume ID, and starts with an empty anonymous volume at /db';
  expect(await risks('/db', [target(['/db'])], { renewed: ['db'] })).toBe(text);
  expect(await risks('/db', [target(['/db'], { role: 'backend' })])).toBe(text);
});

it('judges the image that will run, although its tag has moved', async () => {
  const withImage = (imageId?: string) =>
    risks('/db', [target([], { imageId })], { imageVolumes: undefined });
  expect(await withImage('sha256:old')).toBe('');
  expect(await withImage()).toBe('db leaves the anonymous volume ID at /db');
});

it('marks a copy of a database, but not a reader or a backup tool', async () => {
  const withCopy = (volume: string) =>
    risks('data:/db', [target(['data:/db']), target([volume], { service: 'copy' })]);
  expect(await withCopy('data:/db')).toBe(
    '2 containers of db and copy write to data together, which corrupts a database',
  );
  expect([await withCopy('data:/db:ro'), await withCopy('data:/source')]).toEqual(['', '']);
});

it('marks a second node of a database, but not of a web app', async () => {
  const scaled = (route: string) =>
    risks('data:/db', [
      target([], { role: 'backend', count: 2, spec: { ...specOf(['data:/db']), routes: [route] } }),
    ]);
  expect(await scaled('tcp:5432')).toContain('2 containers of db write to data together');
  expect(await scaled('/')).toBe('');
});

it('finds the data that down has left for a service with another name', async () => {
  const left = [{ service: 'old', type: 'volume', source: 'data', path: '/db', isWritable: true }];
  expect(await risks('other:/db', [target(['pgdata:/db'], { service: 'new' })], { left })).toBe(
    'new leaves the volume data, and starts with the empty pgdata at /db',
  );
});
