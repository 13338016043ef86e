import { exec } from 'node:child_process';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ImageError } from './errors.ts';
import { type ContextFile, readFiles } from './files.ts';

type Files = ReadonlyMap<string, ContextFile>;

/** Selects an npm package's binaries and license. Some packages also contain headers and manuals. */
const TAKEN = /^([^/]+)\/(bin\/.+|LICENSE)$/;

/**
 * Installs a lockfile's packages for Linux, without running their install scripts.
 *
 * @param manifests `package.json` and `package-lock.json`
 * @param cpu the architecture in npm's notation: `x64`, `arm64`
 * @param to a directory that must not exist yet, and is created only on success
 * @returns the path of its `node_modules`
 * @throws ImageError PROGRAMS_ABSENT if npm fails
 */
export async function installLocked(manifests: Files, cpu: string, to: string): Promise<string> {
  await mkdir(dirname(to), { recursive: true });
  const half = await mkdtemp(`${to}-`);
  try {
    for (const [name, { content }] of manifests) await writeFile(join(half, name), content);
    // npm is a batch file on Windows, so this needs a shell. `cpu` comes from the engine, so it is passed in
    // the environment rather than on the command line.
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

/** Returns the binaries and licenses in a `node_modules` directory, keyed by relative path. */
export async function programsIn(modules: string): Promise<Map<string, ContextFile>> {
  return new Map([...(await readFiles(modules))].filter(([path]) => TAKEN.test(path)));
}
