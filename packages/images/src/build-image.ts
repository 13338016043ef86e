import type { Readable } from 'node:stream';
import {
  type ArchiveFile,
  archiveOf,
  type Docker,
  hasBuildKit,
  progressError,
  withLocalImages,
} from '@rollcall/docker';
import type Dockerode from 'dockerode';
import { BuildOutput } from './build-output.ts';
import { ImageError, messageOf } from './errors.ts';
import type { Engine } from './find-image.ts';
import { findImage, type ImageFound } from './find-image.ts';

/** A build context: paths relative to its root, with `/` between directories. */
export type Context = ReadonlyMap<string, ArchiveFile>;

export interface BuildRequest {
  context: Context;
  /** The Dockerfile's path in the context. */
  dockerfile: string;
  /** `name` or `name:tag`; at least one. */
  tags: readonly [string, ...string[]];
  labels: Readonly<Record<string, string>>;
  buildArgs?: Readonly<Record<string, string>>;
  /** Whether the engine's build cache is used. Default: true. */
  cache?: boolean;
  onLine: (line: string) => void;
}

/** How many lines of a failed build's output to include in the error. */
const lastLines = 25;

/** One of Rollcall's images in FROM, `COPY --from` or `RUN --mount`, outside a comment. */
const ownImage = /(?<=^\s*FROM\s+(?:--\S+\s+)*|^(?!\s*#).*[-,=]from=)rollcall\/[\w./:@-]+/gim;

/**
 * Builds an image through the Engine API, without the Docker CLI. It uses BuildKit if available, and the
 * engine's own builder otherwise. An image named `rollcall/*` is taken from the engine, never from a registry.
 *
 * @throws ImageError BUILD_FAILED with the last lines of the failed step
 */
export async function buildImage(engine: Engine, request: BuildRequest): Promise<ImageFound> {
  const [tag] = request.tags;
  const buildKit = await hasBuildKit(engine.docker);
  const output = new BuildOutput(request.onLine, { buildKit });
  const problem = await build(engine.docker, request, buildKit, output).catch(messageOf);
  output.end();
  const image = problem === undefined ? await findImage(engine, tag) : undefined;
  if (image) return image;
  throw new ImageError(
    'BUILD_FAILED',
    [
      `Building ${tag} from ${request.dockerfile} failed: ${problem ?? 'the engine reports success but has no such image'}`,
      ...output.lines.slice(-lastLines).map((line) => `  ${line}`),
    ].join('\n'),
  );
}

async function build(
  docker: Docker,
  request: BuildRequest,
  buildKit: boolean,
  output: BuildOutput,
): Promise<string | undefined> {
  const options: Dockerode.ImageBuildOptions = {
    dockerfile: request.dockerfile,
    // dockerode accepts several tags, its types only one.
    t: request.tags as unknown as string,
    labels: request.labels,
    buildargs: request.buildArgs ?? {},
    nocache: request.cache === false,
    rm: true,
    forcerm: true,
    ...(buildKit ? { version: '2' } : {}),
  };
  const text = String(request.context.get(request.dockerfile)?.content ?? '');
  const parents = [...new Set(text.match(ownImage))];
  return await withLocalImages(docker, parents, async (names) => {
    const content = text.replace(ownImage, (image) => names[parents.indexOf(image)] ?? '');
    const context = new Map(request.context);
    if (content !== text) context.set(request.dockerfile, { content });
    const stream = await docker.buildImage(contextArchive(context), options);
    return await progressError(docker, stream, (event) => output.add(event));
  });
}

/**
 * Packs the context into a tar archive that depends only on paths, contents and modes. Entries are sorted,
 * owned by root and dated 1970, so the same sources hit the build cache on every machine.
 */
export function contextArchive(context: Context): Readable {
  const sorted = [...context].sort(([a], [b]) => (a < b ? -1 : 1));
  return archiveOf(Object.fromEntries(sorted), { mtime: new Date(0) });
}
