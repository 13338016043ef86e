/** Statically linked programs that Debian lacks, from conda-forge. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { installMissing } from '@rollcall/engine';
import type { Stage } from './stage.ts';

const run = promisify(execFile);

export interface CondaPackage {
  readonly url: string;
  readonly sha256: string;
}

/** The packages that the tests need. `micromamba search --json NAME=VERSION` prints both values. */
const PINNED: Readonly<Record<string, CondaPackage>> = {
  'oauth2-proxy 7.15.1 x64': {
    url: 'https://conda.anaconda.org/conda-forge/linux-64/oauth2-proxy-7.15.1-ha8f183a_0.conda',
    sha256: '8783036839c1f9ea9bf7225aa0c2ac33243628e574385eea63865077d99835f5',
  },
};

/** Downloads a program whose package has the same name. A package that is not pinned needs micromamba. */
export async function condaProgram(stage: Stage, name: string, version: string): Promise<Buffer> {
  const directory = await stage.directory();
  const pinned = PINNED[`${name} ${version} ${process.arch}`];
  if (pinned) return await packagedProgram(pinned, name, directory);
  const prefix = join(directory, 'env');
  const options = ['--yes', '--no-deps', '--prefix', prefix, '--channel', 'conda-forge'];
  await run('micromamba', ['create', ...options, `${name}=${version}`]).catch((cause) => {
    throw new Error(`Could not install ${name} ${version} with micromamba, which must be on the PATH.`, {
      cause,
    });
  });
  return await readFile(join(prefix, 'bin', name));
}

/** A `.conda` file is a ZIP archive, with the package's files in `pkg-*.tar.zst`. */
export async function packagedProgram(
  { url, sha256 }: CondaPackage,
  name: string,
  directory: string,
): Promise<Buffer> {
  const need = { what: `Downloading ${name}`, otherwise: 'install them with your package manager' };
  const tools = { curl: 'curl', unzip: 'unzip', zstd: 'zstd' };
  await installMissing(need, tools, ['ca-certificates'], console.error);
  const archive = join(directory, 'package.conda');
  // Unlike fetch, curl uses HTTPS_PROXY.
  await run('curl', ['-fsSL', '--retry', '3', '--output', archive, url]);
  const content = await readFile(archive);
  const actual = createHash('sha256').update(content).digest('hex');
  if (actual !== sha256) {
    throw new Error(
      `${url} has the SHA-256 ${actual} instead of ${sha256}. Check whether a proxy altered the download.`,
    );
  }
  const files = `pkg-${basename(url, '.conda')}.tar.zst`;
  await run('unzip', [archive, files], { cwd: directory });
  await run('tar', ['--zstd', '-xf', files, `bin/${name}`], { cwd: directory });
  return await readFile(join(directory, 'bin', name));
}
