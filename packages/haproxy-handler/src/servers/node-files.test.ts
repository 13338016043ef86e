import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { registered } from '../examples.ts';
import { NodeFiles } from './node-files.ts';

let directory: string;
const log = { debug() {}, info() {}, warn: vi.fn(), error() {} };
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'nodes-'));
  log.warn.mockClear();
});
afterEach(() => rm(directory, { recursive: true }));

it('there is a readable file for each registered node', async () => {
  const files = new NodeFiles(directory, log);
  await files.save([registered('s1'), registered('s2')]);
  expect(await readdir(directory)).toEqual(['s1', 's2']);
  expect(JSON.parse(await readFile(join(directory, 's1'), 'utf8'))).toEqual({
    name: 's1',
    service: 'web',
    routes: [{ route: '/', since: '1970-01-01T00:00:00.000Z' }],
    address: '10.0.0.1',
    port: 3000,
    weight: 100,
    boot: 'b1',
    mode: 'ready',
    since: '1970-01-01T00:00:00.000Z',
  });
  await files.save([registered('s2')]);
  expect(await readdir(directory)).toEqual(['s2']);
});

it('a file that was removed or damaged is restored', async () => {
  const files = new NodeFiles(directory, log);
  const servers = [registered('s1'), registered('s2')];
  await files.save(servers);
  const text = await readFile(join(directory, 's2'), 'utf8');
  await rm(join(directory, 's1'));
  await writeFile(join(directory, 's2'), '');
  await files.save(servers);
  expect(await readdir(directory)).toEqual(['s1', 's2']);
  expect(await readFile(join(directory, 's2'), 'utf8')).toBe(text);
});

it('with very many files, a damaged one is restored in turn', async () => {
  const files = new NodeFiles(directory, log);
  const servers = Array.from({ length: 250 }, (_, index) => registered(`s${index}`));
  await files.save(servers);
  const last = join(directory, 's249');
  const text = await readFile(last, 'utf8');
  await writeFile(last, '');
  await files.save(servers);
  expect(await readFile(last, 'utf8')).toBe('');
  await files.save(servers);
  await files.save(servers);
  expect(await readFile(last, 'utf8')).toBe(text);
});

it('when one cannot be written, the others still are', async () => {
  const files = new NodeFiles(directory, log);
  await mkdir(join(directory, 's1'));
  const servers = [registered('s1'), registered('s2')];
  await expect(files.save(servers)).rejects.toMatchObject({ code: 'FILE_NOT_WRITTEN' });
  expect(await readdir(directory)).toEqual(['s1', 's2']);
  await rm(join(directory, 's1'), { recursive: true });
  await files.save(servers);
  expect(await readFile(join(directory, 's1'), 'utf8')).toContain('"s1"');
});

it('a node of an earlier version belongs to web, with the route /', async () => {
  await writeFile(join(directory, 's1'), JSON.stringify(file()));
  expect(await new NodeFiles(directory, log).load()).toMatchObject([
    { name: 's1', service: 'web', backend: 'web', routes: [{ route: '/', since: 0 }] },
  ]);
});

it('a restarted handler loads them', async () => {
  const db = { service: 'db', backend: 'tcp:db', routes: [{ route: 'tcp:5432', since: 9 }] };
  const servers = [
    registered('s1', { address: 'fd00::1' }),
    registered('s2', { mode: 'maint', since: 5 }),
    registered('s3', db),
  ];
  await new NodeFiles(directory, log).save(servers);
  const files = new NodeFiles(directory, log);
  expect(await files.load()).toEqual(
    servers.map((server) => ({ ...server, cause: 'was registered when the handler started' })),
  );
  await files.save([]);
  expect(await readdir(directory)).toEqual([]);
});

it.each([
  ['no JSON', 's1', 'x'],
  ['nothing', 's1', ''],
  ['another name', 's1', JSON.stringify({ ...file(), name: 's2' })],
  ['an address that is none', 's1', JSON.stringify({ ...file(), address: '10.0.0.1 check' })],
  ['a port that is none', 's1', JSON.stringify({ ...file(), port: 0 })],
  ['a service that is none', 's1', JSON.stringify({ ...file(), service: 'a b' })],
  [
    'a route that is none',
    's1',
    JSON.stringify({ ...file(), routes: [{ route: 'a b', since: file().since }] }),
  ],
])('a file with %s is ignored, and stays', async (_, name, text) => {
  await writeFile(join(directory, name), text);
  expect(await new NodeFiles(directory, log).load()).toEqual([]);
  expect(log.warn).toHaveBeenCalledOnce();
  expect(await readdir(directory)).toEqual([name]);
});

function file() {
  const { cause: _, routes: __, since, ...rest } = registered('s1');
  return { ...rest, since: new Date(since).toISOString() };
}

it('a file whose name cannot be a node is ignored', async () => {
  await writeFile(join(directory, '.s1'), JSON.stringify({ ...file(), name: '.s1' }));
  expect(await new NodeFiles(directory, log).load()).toEqual([]);
  expect(log.warn).not.toHaveBeenCalled();
});

it('without the directory there are no nodes', async () => {
  expect(await new NodeFiles(join(directory, 'nowhere'), log).load()).toEqual([]);
});
