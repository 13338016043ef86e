import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Stage } from './stage.ts';

/** Downloads a statically linked program that Debian lacks from conda-forge. Its package must have the same name. */
export async function condaProgram(stage: Stage, name: string, version: string): Promise<Buffer> {
  const prefix = join(await stage.directory(), 'env');
  const options = ['--yes', '--no-deps', '--prefix', prefix, '--channel', 'conda-forge'];
  await promisify(execFile)('micromamba', ['create', ...options, `${name}=${version}`]).catch((cause) => {
    throw new Error(`Could not install ${name} ${version} with micromamba, which must be on the PATH.`, {
      cause,
    });
  });
  return await readFile(join(prefix, 'bin', name));
}
