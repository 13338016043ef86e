import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Docker, Engine } from '@rollcall/engine';
import { outerEnvironment } from '@rollcall/testkit';

const BUILT = ['packages/*', 'images/haproxy', 'images/webapp', 'images/sidecar'];

/** A release as its users have it: a command, and the images that it starts clusters from. */
export interface Release {
  /** The workspace that it is built in. */
  readonly directory: string;
  /** Of all its images on the engine, beside `latest`. */
  readonly tag: string;
}

/** This workspace, built. */
export async function todaysRelease(workspace: string, { docker }: Engine): Promise<Release> {
  const release = { directory: workspace, tag: 'today' };
  await keepImages(docker, release);
  return release;
}

/**
 * A release from git's history, built in a directory of its own. What was built before is used again.
 *
 * Its images replace those that are `latest` now.
 */
export async function earlierRelease(
  workspace: string,
  commit: string,
  engine: Engine,
  progress: (line: string) => void,
): Promise<Release> {
  const directory = join(workspace, '.rollcall', 'upgrade', commit);
  const release = { directory, tag: commit };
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

/** Makes a release's images `latest`, which is what commands start. */
export async function useImages(docker: Docker, release: Release): Promise<void> {
  for (const name of await imagesOf(release)) {
    const image = `${name}:${release.tag}`;
    if (await isThere(docker, image)) await docker.getImage(image).tag({ repo: name, tag: 'latest' });
  }
}

/** A builder removes an image that it replaces, unless it has another tag. */
async function keepImages(docker: Docker, { directory, tag }: Release): Promise<void> {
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
