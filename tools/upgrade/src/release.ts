import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Docker, Engine } from '@rollcall/engine';
import { outerEnvironment } from '@rollcall/testkit';

const BUILT = ['packages/*', 'images/haproxy', 'images/webapp', 'images/sidecar'];

/** A built release of Rollcall, consisting of its CLI and its images. */
export interface Release {
  /** The workspace that it is built in. */
  readonly directory: string;
  /** The path of its `rollcall` command. */
  readonly program: string;
  /** The tag that identifies the release's images on the engine. */
  readonly tag: string;
}

/**
 * Packs and installs the workspace, which must already be built. Its images get a tag that the CLI ignores: they
 * are only for the unmanaged node, and for restoring the engine afterwards.
 */
export async function todaysRelease(workspace: string, { docker }: Engine): Promise<Release> {
  const release = { directory: workspace, program: await install(workspace), tag: 'today' };
  await keepImages(docker, release);
  return release;
}

/** @returns the path of the installed command */
async function install(workspace: string): Promise<string> {
  const prefix = join(workspace, '.rollcall', 'upgrade', 'installed');
  const run = (command: string, ...args: string[]) =>
    promisify(execFile)(command, args, { cwd: workspace, env: outerEnvironment() });
  await rm(prefix, { recursive: true, force: true });
  await mkdir(prefix, { recursive: true });
  await run(process.execPath, 'tools/image-builder/dist/main.js', 'installable');
  const { stdout } = await run('npm', 'pack', './dist', '--silent', '--pack-destination', prefix);
  await run('npm', 'install', '--global', '--offline', '--prefix', prefix, join(prefix, stdout.trim()));
  return join(prefix, 'bin', 'rollcall');
}

/** Builds a commit in a separate directory, or reuses an earlier build. A build replaces the `latest` images. */
export async function earlierRelease(
  workspace: string,
  commit: string,
  engine: Engine,
  progress: (line: string) => void,
): Promise<Release> {
  const directory = join(workspace, '.rollcall', 'upgrade', commit);
  const release = { directory, program: join(directory, 'packages/cli/bin/rollcall.js'), tag: commit };
  if (await hasImages(engine.docker, release)) return release;
  const env = { ...outerEnvironment(), DOCKER_HOST: engine.host, NX_DAEMON: 'false', NX_TUI: 'false' };
  const run = async (cwd: string, command: string, ...args: string[]) => {
    progress([command, ...args].join(' '));
    await promisify(execFile)(command, args, { cwd, env, maxBuffer: 100_000_000 });
  };
  if (!existsSync(directory)) {
    await mkdir(directory, { recursive: true });
    await run(workspace, 'git', 'clone', '--quiet', '--no-checkout', workspace, directory);
  }
  await run(directory, 'git', 'checkout', '--quiet', commit);
  await run(directory, 'npm', 'ci', '--no-audit', '--no-fund');
  await run(directory, 'npx', 'nx', 'run-many', '-t', 'build', '-p', BUILT.join());
  await keepImages(engine.docker, release);
  return release;
}

/** Like `earlierRelease`, but the workspace's images remain the `latest`. */
export async function earlierReleaseAlongside(
  ...[workspace, commit, engine, progress]: Parameters<typeof earlierRelease>
): Promise<Release> {
  const today = { directory: workspace, tag: 'today' };
  await keepImages(engine.docker, today);
  try {
    return await earlierRelease(workspace, commit, engine, progress);
  } finally {
    await useImages(engine.docker, today);
  }
}

/** Tags a release's images as `latest`, which is the tag that the CLI uses. */
export async function useImages(docker: Docker, release: Omit<Release, 'program'>): Promise<void> {
  for (const name of await imagesOf(release)) {
    const image = `${name}:${release.tag}`;
    if (await isThere(docker, image)) await docker.getImage(image).tag({ repo: name, tag: 'latest' });
  }
}

/** Adds the release's tag, because the builder removes a replaced image unless it has another tag. */
async function keepImages(docker: Docker, { directory, tag }: Omit<Release, 'program'>): Promise<void> {
  for (const name of await imagesOf({ directory })) {
    if (await isThere(docker, name)) await docker.getImage(name).tag({ repo: name, tag });
  }
}

async function hasImages(docker: Docker, release: Release): Promise<boolean> {
  if (!existsSync(release.directory)) return false;
  const names = ['haproxy', 'webapp', 'sidecar'].map((name) => `rollcall/${name}:${release.tag}`);
  return (await Promise.all(names.map((name) => isThere(docker, name)))).every(Boolean);
}

async function imagesOf({ directory }: Pick<Release, 'directory'>): Promise<string[]> {
  return (await readdir(join(directory, 'images'))).map((name) => `rollcall/${name}`);
}

async function isThere(docker: Docker, image: string): Promise<boolean> {
  return await docker
    .getImage(image)
    .inspect()
    .then(
      () => true,
      () => false,
    );
}
