import { exec } from 'node:child_process';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ImageError } from './errors.ts';
import { type ContextFile, readFiles } from './files.ts';

type Files = ReadonlyMap<string, ContextFile>;

/** What a program in an npm package consists of; some bring headers and manuals, too. */
const TAKEN = /^([^/]+)\/(bin\/.+|LICENSE)$/;

/**
 * Installs the packages that a lockfile names, for Linux. Their own scripts are not run.
 *
 * @param manifests `package.json` and `package-lock.json`
 * @param cpu as npm names it: `x64`, `arm64`
 * @param to a directory that does not exist yet; after a failure it still does not
 * @returns its `node_modules`
 * @throws ImageError PROGRAMS_ABSENT where npm cannot get them
 */
export async function installLocked(manifests: Files, cpu: string, to: string): Promise<string> {
  await mkdir(dirname(to), { recursive: true });
  const half = await mkdtemp(`${to}-`);
  try {
    for (const [name, { content }] of manifests) await writeFile(join(half, name), content);
    // Uses a shell, because npm is a batch file on Windows. The CPU's name comes from the engine, so it stays out of it.
    const env = { ...process.env, npm_config_cpu: cpu };
    await promisify(exec)('npm ci --os=linux --no-bin-links --ignore-scripts --no-audit', { cwd: half, env });
    await rename(half, to);
  } catch (cause) {
    await rm(half, { recursive: true, force: true });
    const { stderr = String(cause) } = cause as { stderr?: string };
    const names = 'the npm packages that the images need';
    throw new ImageError('PROGRAMS_ABSENT', `npm cannot install ${names}: ${stderr.trim()}`, { cause });
  }
  return join(to, 'node_modules');
}

/** The programs of the packages in a `node_modules`, by their paths from the package's name on. */
export async function programsIn(modules: string): Promise<Map<string, ContextFile>> {
  return new Map([...(await readFiles(modules))].filter(([path]) => TAKEN.test(path)));
}
