import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { archiveOf } from '@rollcall/docker';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readArchivedImages, writeArchive } from './archive.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
});
afterEach(() => rm(directory, { recursive: true }));

const labels = (title: string) => ({
  'org.opencontainers.image.title': title,
  'org.opencontainers.image.version': '1.2.3',
});

/** The layers come first, as in the output of `docker save`. */
const saved = () =>
  archiveOf({
    'layer.tar': Buffer.alloc(2_000_000),
    'a.json': JSON.stringify({ config: { Labels: labels('rollcall/webapp') } }),
    'b.json': JSON.stringify({ config: null }),
    'manifest.json': JSON.stringify([
      { Config: 'a.json', RepoTags: ['rollcall/webapp:latest', 'my-app:1'], Layers: [] },
      { Config: 'b.json', RepoTags: null, Layers: [] },
    ]),
  });

describe('an archive of images', () => {
  it.each(['images.tar', 'images.tar.gz'])('is written as %s and read again', async (name) => {
    const file = join(directory, name);
    await writeArchive(file, saved());
    expect(await readArchivedImages(file)).toEqual([
      { name: 'webapp', tag: 'rollcall/webapp:latest', version: '1.2.3' },
    ]);
    expect(await readdir(directory)).toEqual([name]);
  });

  it('is smaller as gz', async () => {
    await writeArchive(join(directory, 'a.tgz'), saved());
    expect((await readFile(join(directory, 'a.tgz'))).length).toBeLessThan(100_000);
  });

  it('that cannot be written leaves no file', async () => {
    const file = join(directory, 'absent', 'images.tar');
    await expect(writeArchive(file, saved())).rejects.toMatchObject({
      code: 'FILE_UNFIT',
      message: expect.stringContaining(`${file} cannot be written: ENOENT`),
    });
  });
});

it.each([
  ['Podman, after a pull', 'a.json', 'docker.io/rollcall/webapp:latest'],
  ['Podman, after a load', 'a.json', 'localhost/rollcall/webapp:latest'],
  ['the containerd image store', 'blobs/sha256/7d83', 'rollcall/webapp:latest'],
])('reads an archive from %s', async (_, Config, tag) => {
  const file = join(directory, 'images.tar');
  const archive = archiveOf({
    [Config]: JSON.stringify({ architecture: 'arm64', config: { Labels: labels('rollcall/webapp') } }),
    'manifest.json': JSON.stringify([{ Config, RepoTags: [tag] }]),
  });
  await writeArchive(file, archive);
  expect(await readArchivedImages(file)).toEqual([
    { name: 'webapp', tag, version: '1.2.3', architecture: 'arm64' },
  ]);
});

it('a missing file is reported', async () => {
  await expect(readArchivedImages(join(directory, 'absent'))).rejects.toThrow(
    /absent cannot be read: ENOENT/,
  );
});

it.each([
  ['is empty', async () => Buffer.alloc(0)],
  ['has a text', async () => Buffer.from('rollcall images save\r\n'.repeat(100))],
  ['was cut off', async () => (await buffer(saved())).subarray(0, 1_000_000)],
  ['is another archive', async () => await buffer(archiveOf({ 'package.json': '{}' }))],
  ['only begins as gzip does', async () => Buffer.from([0x1f, 0x8b, 1, 2, 3])],
])('a file that %s is rejected', async (_, content) => {
  const file = join(directory, 'images.tar');
  await writeFile(file, await content());
  await expect(readArchivedImages(file)).rejects.toMatchObject({
    code: 'FILE_UNFIT',
    message: `${file} is not a complete archive from \`rollcall images save\``,
  });
});
