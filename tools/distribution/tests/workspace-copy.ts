import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Stage } from '@rollcall/testkit';
import { workspace } from './packed.ts';

/** Its `npm-*` directories are large downloads, and other tests add to them. */
const DOWNLOADS = 'images/runtime/dist';

/**
 * Copies the workspace, installed and built, with the cache of Nx and without the engine.
 *
 * Tests must run Nx only in a copy. Even on a cache hit it deletes and restores each `dist`, from which the other
 * tests load the CLI and the packages.
 *
 * @returns the directory
 */
export async function copyWorkspace(stage: Stage): Promise<string> {
  const directory = await stage.directory();
  const paths = await pathsIn('.');
  await promisify(execFile)('cp', ['--archive', '--parents', ...paths, directory], { cwd: workspace });
  return directory;
}

async function pathsIn(directory: string): Promise<string[]> {
  const paths: string[] = [];
  for (const name of await readdir(join(workspace, directory))) {
    const path = join(directory, name);
    if (path === '.rollcall' || path.startsWith(`${DOWNLOADS}/npm-`)) continue;
    paths.push(...(`${DOWNLOADS}/`.startsWith(`${path}/`) ? await pathsIn(path) : [path]));
  }
  return paths;
}
