import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { workspace } from '../engine.ts';
import { outerEnvironment } from '../outer-environment.ts';

const run = promisify(execFile);

/** Kept between runs, as each tool is a download of 13 MB, and the engine one of 115 MB. */
const directory = join(workspace, '.rollcall', 'docker-tools');
const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';

const PLUGINS = 'usr/libexec/docker/cli-plugins';
const PROGRAMS = {
  'docker-buildx': `${PLUGINS}/docker-buildx`,
  'docker-cli': 'usr/bin/docker',
  'docker-compose': `${PLUGINS}/docker-compose`,
};

const ENGINE_PACKAGES = [
  ...['docker.io', 'docker-cli', 'docker-buildx', 'containerd', 'runc', 'iptables', 'pigz'],
  ...['base-files', 'coreutils', 'dash', 'mawk', 'mount', 'sed'],
];

/** @returns the path of the machine's docker command, or of Debian 13's where it has none */
export async function dockerCommand(): Promise<string> {
  const found = (outerEnvironment()['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => join(directory, 'docker'))
    .find((path) => existsSync(path));
  return found ?? (await dockerTool('docker-cli'));
}

/**
 * A tool of Docker as Debian 13 has it, unpacked beside the machine's own programs: Debian 12 has no Compose v2 and no
 * buildx.
 *
 * @returns the program's path; a plugin of the docker command runs by itself, too
 */
export async function dockerTool(name: keyof typeof PROGRAMS): Promise<string> {
  const root = await unpacked(name, 'trixie', ['download', name]);
  return join(root, PROGRAMS[name]);
}

/**
 * Debian's newest Docker with everything that it depends on, as the root file system of a container.
 *
 * @returns the directory
 */
export async function newestDockerRoot(): Promise<string> {
  const install = ['install', '--download-only', '--yes', '--no-install-recommends'];
  return await unpacked('forky', 'forky', [...install, ...ENGINE_PACKAGES]);
}

/** @param download the apt-get command that downloads the packages */
async function unpacked(name: string, suite: string, download: readonly string[]): Promise<string> {
  const root = join(directory, name);
  if (existsSync(root)) return root;
  await mkdir(directory, { recursive: true });
  const scratch = await mkdtemp(join(directory, 'fetch-'));
  try {
    await unpackPackages(suite, download, scratch);
    // Atomic, as a run may be interrupted. Another test file may have been faster.
    await rename(join(scratch, 'root'), root).catch((error: unknown) => {
      if (!existsSync(root)) throw error;
    });
  } catch (error) {
    throw new Error(
      `This test needs packages of Debian ${suite} (apt-get ${download.join(' ')}), which it downloads from ` +
        'deb.debian.org. That requires Debian or Ubuntu with the package debian-archive-keyring: see the cause.',
      { cause: error },
    );
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return root;
}

/** Uses its own lists and cache, and leaves the machine's apt alone. */
async function unpackPackages(suite: string, download: readonly string[], scratch: string): Promise<void> {
  const archives = join(scratch, 'cache', 'archives');
  for (const path of [join(scratch, 'lists'), archives])
    await mkdir(join(path, 'partial'), { recursive: true });
  const source = `deb [signed-by=${keyring}] http://deb.debian.org/debian ${suite} main\n`;
  await writeFile(join(scratch, 'sources.list'), source);
  await writeFile(join(scratch, 'status'), '');
  const settings = {
    'Dir::Etc::SourceList': join(scratch, 'sources.list'),
    'Dir::Etc::SourceParts': '/dev/null',
    'Dir::State::Lists': join(scratch, 'lists'),
    // No package counts as installed, so that all dependencies are downloaded.
    'Dir::State::status': join(scratch, 'status'),
    'Dir::Cache': join(scratch, 'cache'),
    'Acquire::Languages': 'none',
    'Acquire::Retries': '3',
    // apt's own user cannot write to the directory.
    'APT::Sandbox::User': 'root',
  };
  const options = Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`]);
  await run('apt-get', [...options, 'update'], { cwd: archives });
  await run('apt-get', [...options, ...download], { cwd: archives });
  const packages = (await readdir(archives)).filter((file) => file.endsWith('.deb'));
  // base-files has the links /bin and /lib, which other packages would create as directories.
  const rank = (file: string) => (file.startsWith('base-files_') ? 0 : 1);
  for (const file of packages.sort((a, b) => rank(a) - rank(b))) {
    await run('dpkg-deb', ['--extract', join(archives, file), join(scratch, 'root')]);
  }
}
