import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createGzip } from 'node:zlib';
import { type Docker, progressError } from '@rollcall/docker';
import { extract, pack } from 'tar-stream';
import type { InspectedContainer } from './image-content.ts';

/** The value of `Kind` for an added file in `docker diff`. */
const ADDED = 1;

/** The settings that a container received at creation, which a recovered image must not inherit. */
export interface ContainerOnly {
  /** Entries have the form NAME=VALUE. */
  readonly Env: readonly string[];
  readonly Labels: Readonly<Record<string, string>>;
}

/**
 * Recreates the image of a container after the engine has deleted it. `docker commit` needs that image, so this exports
 * the container's file system, without the files that were added to it: secrets, the gossip key and run-time state.
 *
 * @throws Error with the engine's message
 */
export async function recoverImage(
  docker: Docker,
  { Id, Config }: InspectedContainer,
  own: ContainerOnly,
  name: { readonly repo: string; readonly tag: string },
): Promise<void> {
  const source = docker.getContainer(Id);
  const changes: readonly { Path: string; Kind: number }[] = (await source.changes()) ?? [];
  const added = new Set(changes.filter(({ Kind }) => Kind === ADDED).map(({ Path }) => Path));
  const files = await importFiles(docker, withoutPaths(await source.export(), added));
  try {
    // An import accepts configuration only as Dockerfile instructions, whereas a commit copies it unchanged.
    const { Entrypoint, Cmd, User, WorkingDir, Healthcheck, ExposedPorts, Volumes } = Config;
    const { StopSignal } = Config as { StopSignal?: string };
    const configured = await docker.createContainer({
      Image: files,
      Entrypoint,
      // The engine requires a command. The nodes of an image without one have their own.
      Cmd: Entrypoint?.length || Cmd?.length ? Cmd : ['/absent'],
      User,
      WorkingDir,
      Healthcheck,
      ExposedPorts,
      Volumes,
      StopSignal,
      Env: Config.Env.filter((variable) => !own.Env.includes(variable)),
      Labels: Object.fromEntries(Object.entries(Config.Labels).filter(([label]) => !(label in own.Labels))),
    });
    await configured.commit(name).finally(() => configured.remove({ v: true }));
  } finally {
    // The classic image store keeps it as the parent of the new image, and removes it with that one.
    await docker
      .getImage(files)
      .remove()
      .catch(() => undefined);
  }
}

/** @returns the ID of an untagged image with these files */
async function importFiles(docker: Docker, archive: Readable): Promise<string> {
  let id = '';
  // The containerd store would compress a plain archive itself, at a much slower level.
  const compressed = createGzip({ level: constants.Z_BEST_SPEED });
  // An error destroys the stream, which fails the request.
  pipeline(archive, compressed).catch(() => undefined);
  const problem = await progressError(docker, await docker.importImage(compressed), (event) => {
    id = (event as { status?: string }).status ?? id;
  });
  if (problem !== undefined) throw new Error(problem);
  return id;
}

/** A tar archive without these absolute paths and everything below them. */
function withoutPaths(archive: NodeJS.ReadableStream, paths: ReadonlySet<string>): Readable {
  const isListed = (path: string): boolean =>
    path !== '/' && (paths.has(path) || isListed(posix.dirname(path)));
  const input = extract();
  const output = pack();
  input.on('entry', (header, content, next) => {
    if (isListed(posix.resolve('/', header.name))) content.on('end', next).resume();
    else if (header.type === 'file') content.pipe(output.entry(header, next));
    else content.on('end', () => output.entry(header, next).end()).resume();
  });
  pipeline(archive, input).then(
    () => output.finalize(),
    (error: Error) => output.destroy(error),
  );
  return output;
}
