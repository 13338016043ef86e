import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { Engine } from '@rollcall/deploy';
import { archiveOf } from '@rollcall/docker';
import { VERSION, writeArchive } from '@rollcall/drivers';
import { expect, it, onTestFinished } from 'vitest';
import { rollcall } from '../cli.ts';

const IMAGES = ['haproxy', 'webapp', 'sidecar', 'runtime', 'backup', 'monitor'].map(
  (name) => `rollcall/${name}`,
);

/** Runs `images load` against an amd64 engine that, like Docker, stores names as the archive spells them. */
async function load({ prefix = '', architecture = 'amd64', wanted = {} }) {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'labels.json'), JSON.stringify(wanted));
  const file = join(directory, 'images.tar');
  const configs = IMAGES.map((image) => {
    const Labels = { 'org.opencontainers.image.title': image, 'org.opencontainers.image.version': VERSION };
    return [image, JSON.stringify({ architecture, config: { Labels } })];
  });
  const manifest = IMAGES.map((image) => ({ Config: image, RepoTags: [prefix + image] }));
  await writeArchive(
    file,
    archiveOf({ ...Object.fromEntries(configs), 'manifest.json': JSON.stringify(manifest) }),
  );

  const ids = new Map<string, string | undefined>();
  const engine: Partial<Engine> = {
    architecture: async () => 'amd64',
    loadImages: async (archive) => {
      await buffer(archive);
      for (const image of IMAGES) ids.set(prefix + image, `ID of ${image}`);
    },
    imageId: async (name) => ids.get(name),
    tagImage: async (image, name) => void ids.set(name, ids.get(image)),
    removeImage: async (name) => void ids.delete(name),
  };
  let stderr = '';
  const code = await rollcall(['images', 'load', file], {
    stdout: { write: () => undefined },
    stderr: { write: (text) => (stderr += text) },
    signal: new AbortController().signal,
    imageSources: directory,
    connect: async () => engine as Engine,
  });
  return { code, stderr, names: [...ids.keys()] };
}

it("`images load` gives the images in Podman's archive their short names", async () => {
  expect(await load({ prefix: 'localhost/' })).toEqual({
    code: 0,
    names: IMAGES,
    stderr: expect.not.stringContaining('Warning'),
  });
});

it('`images load` rejects images of the same version from other sources', async () => {
  const labels = {
    'org.opencontainers.image.title': 'rollcall/runtime',
    'org.opencontainers.image.version': VERSION,
    'rollcall.sources': 'bb',
  };
  expect(await load({ wanted: { 'rollcall/runtime': labels } })).toEqual({
    code: 1,
    names: [],
    stderr: expect.stringContaining(`this is Rollcall ${VERSION}+bb`),
  });
});

it('`images load` warns about images for another architecture', async () => {
  expect(await load({ architecture: 'arm64' })).toEqual({
    code: 0,
    names: IMAGES,
    stderr: expect.stringContaining('has images for arm64, but the engine runs on amd64'),
  });
});
