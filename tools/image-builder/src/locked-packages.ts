import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type ContextFile, installLocked, programsIn, readFiles } from '@rollcall/images';

/**
 * The programs that an image takes from npm as they are: those of the packages in `npm/package-lock.json` in its directory, by
 * their paths from the package's name on. They are no dependencies of the workspace, whose own scripts would run them.
 *
 * @param cpu as npm names it: `x64`, `arm64`
 * @throws ImageError PROGRAMS_ABSENT where npm cannot get them
 */
export async function lockedPackages(directory: string, cpu: string): Promise<Map<string, ContextFile>> {
  const installed = await installedDirectory(directory, cpu);
  return installed === undefined ? new Map() : await programsIn(installed);
}

/** The absolute directories of those packages. @throws ImageError as `lockedPackages` */
export async function lockedDirectories(directory: string, cpu: string): Promise<string[]> {
  const installed = await installedDirectory(directory, cpu);
  if (installed === undefined) return [];
  const names = await readdir(installed);
  return names.filter((name) => !name.startsWith('.')).map((name) => join(installed, name));
}

/** The node_modules with them, which are installed once; undefined where the image takes none. */
async function installedDirectory(directory: string, cpu: string): Promise<string | undefined> {
  const manifests = await readFiles(join(directory, 'npm'));
  const lock = manifests.get('package-lock.json');
  if (!lock) return undefined;
  const digest = createHash('sha256').update(lock.content).digest('hex').slice(0, 12);
  const installed = join(directory, 'dist', `npm-${cpu}-${digest}`);
  if (existsSync(installed)) return join(installed, 'node_modules');
  return await installLocked(manifests, cpu, installed);
}
