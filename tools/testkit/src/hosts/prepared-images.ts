/** Image stores that nested engines copy when they start, which is much cheaper than loading the same images again. */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { workspace } from '../engine.ts';
import type { Stage } from '../stage.ts';

/** What a server has after it has run an app with backups and notifications. */
export const SERVER_IMAGES = ['haproxy', 'runtime', 'webapp', 'backup', 'monitor'].map(
  (name) => `rollcall/${name}:latest`,
);

/** The rest of a data directory identifies its engine, or describes its networks. */
const STORE_DIRECTORIES = ['containerd', 'image', 'overlay2'];

const preparing = new Map<string, Promise<void>>();
const hash = (value: unknown) =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);

/**
 * A store is kept until one of its images is rebuilt.
 *
 * @param kind names the format of the store
 * @param fill loads the images into an engine with that data directory, and stops it
 * @returns a directory
 */
export async function preparedStore(
  { docker }: Stage,
  kind: string,
  images: readonly string[],
  fill: (dataDirectory: string) => Promise<void>,
): Promise<string> {
  const parent = join(workspace, '.rollcall', 'prepared', `${kind}-${hash(images)}`);
  const build = hash(
    await Promise.all(images.map(async (name) => (await docker.getImage(name).inspect()).Id)),
  );
  const store = join(parent, build);
  async function prepare(): Promise<void> {
    await mkdir(parent, { recursive: true });
    await keepOnly(parent, (name) => name.startsWith(build));
    const scratch = await mkdtemp(`${store}-`);
    try {
      await fill(scratch);
      if (existsSync(join(scratch, 'vfs')))
        throw new Error(`Docker cannot use overlay2 in ${parent}. Move the clone to another file system.`);
      await keepOnly(scratch, (name) => STORE_DIRECTORIES.includes(name));
      // Another test file may have been faster.
      await rename(scratch, store).catch((error: unknown) => existsSync(store) || Promise.reject(error));
    } finally {
      preparing.delete(store);
      await rm(scratch, { recursive: true, force: true });
    }
  }
  if (!existsSync(store) && !preparing.has(store)) preparing.set(store, prepare());
  await preparing.get(store);
  return store;
}

async function keepOnly(directory: string, isKept: (name: string) => boolean): Promise<void> {
  for (const name of await readdir(directory))
    if (!isKept(name)) await rm(join(directory, name), { recursive: true, force: true });
}
