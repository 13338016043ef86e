import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type ContextFile, installLocked, programsIn, readFiles } from '@rollcall/images';

/**
 * Returns the programs of the packages in an image's `npm/package-lock.json`, keyed by path relative to
 * node_modules. They are not workspace dependencies, because the workspace's scripts would then run them.
 * @param cpu the architecture in npm's spelling: `x64` or `arm64`
 * @throws ImageError PROGRAMS_ABSENT if npm cannot install them
 */
export async function lockedPackages(directory: string, cpu: string): Promise<Map<string, ContextFile>> {
  const installed = await installedDirectory(directory, cpu);
  return installed === undefined ? new Map() : await programsIn(installed);
}

/** Returns the absolute directories of the locked packages. @throws ImageError PROGRAMS_ABSENT */
export async function lockedDirectories(directory: string, cpu: string): Promise<string[]> {
  const installed = await installedDirectory(directory, cpu);
  if (installed === undefined) return [];
  const names = await readdir(installed);
  return names.filter((name) => !name.startsWith('.')).map((name) => join(installed, name));
}

/** Installs the locked packages once, and returns their node_modules; undefined if the image has none. */
async function installedDirectory(directory: string, cpu: string): Promise<string | undefined> {
  const manifests = await readFiles(join(directory, 'npm'));
  const lock = manifests.get('package-lock.json');
  if (!lock) return undefined;
  const digest = createHash('sha256').update(lock.content).digest('hex').slice(0, 12);
  const installed = join(directory, 'dist', `npm-${cpu}-${digest}`);
  if (existsSync(installed)) return join(installed, 'node_modules');
  return await installLocked(manifests, cpu, installed);
}
