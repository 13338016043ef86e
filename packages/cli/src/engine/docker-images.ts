import { randomBytes } from 'node:crypto';
import {
  archiveOf,
  type Container,
  type Docker,
  hasBuildKit,
  progressError,
  statusOf,
} from '@rollcall/docker';
import { pruneWrapCache } from './build-cache.ts';
import { ORIGINAL_TAG, type Recipe } from './wrap-recipe.ts';

export const RUNTIME_IMAGE = 'rollcall/runtime';

/** Over SSH, each concurrent request is a process on both machines. */
const CONCURRENT_INSPECTIONS = 3;

/**
 * Builds an image from a recipe.
 *
 * @returns its id
 * @throws Error with the engine's message
 */
export async function buildFrom(
  docker: Docker,
  tag: string,
  { finishedId, dockerfile, files }: Recipe,
  labels: Readonly<Record<string, string>>,
): Promise<string> {
  const version = randomBytes(6).toString('hex');
  const finished = `${ORIGINAL_TAG}:${version}`;
  const [original, runtime, { SystemTime }] = await Promise.all([
    docker.getImage(finishedId).inspect(),
    docker.getImage(RUNTIME_IMAGE).inspect(),
    docker.info(),
  ]);
  // Without its platform, the builder would look for an image of another architecture in a registry.
  const isForeign = original.Architecture !== runtime.Architecture;
  const from = isForeign ? `--platform=${original.Os}/${original.Architecture} ${finished}` : finished;
  await docker.getImage(finishedId).tag({ repo: ORIGINAL_TAG, tag: version });
  try {
    return await build(docker, tag, { dockerfile: dockerfile.replace(ORIGINAL_TAG, from), files }, labels);
  } finally {
    await docker.getImage(finished).remove({ noprune: true });
    if (await hasBuildKit(docker)) {
      // The image is usable without this, and a proxy in front of the engine may forbid it.
      await pruneWrapCache(docker, { startedAt: new Date(SystemTime), runtimeSize: runtime.Size }).catch(
        () => undefined,
      );
    }
  }
}

async function build(
  docker: Docker,
  tag: string,
  { dockerfile, files }: Pick<Recipe, 'dockerfile' | 'files'>,
  labels: Readonly<Record<string, string>>,
): Promise<string> {
  const context = archiveOf({ Dockerfile: dockerfile, ...Object.fromEntries(files) });
  const stream = await docker.buildImage(context, {
    t: tag,
    labels: { ...labels },
    rm: true,
    forcerm: true,
    ...((await hasBuildKit(docker)) && { version: '2' }),
  });
  const problem = await progressError(docker, stream);
  if (problem !== undefined) throw new Error(problem);
  return (await docker.getImage(tag).inspect()).Id;
}

/** Whether the image contains a node's s6 services. Files can only be read from a container, so this creates one. */
export async function hasScandir(docker: Docker, image: string): Promise<boolean> {
  const container = await docker.createContainer({ Image: image, Cmd: ['/absent'] });
  try {
    return await containerHasScandir(container);
  } finally {
    await container.remove({ force: true, v: true });
  }
}

/** As `hasScandir`, for a container in any state. */
export async function containerHasScandir(container: Container): Promise<boolean> {
  try {
    await container.infoArchive({ path: '/opt/rollcall/scandir' });
    return true;
  } catch (error) {
    if (statusOf(error) === 404) return false;
    throw error;
  }
}

/** As `ImageStore.imageLayers`. */
export async function listLayers(docker: Docker): Promise<string[][]> {
  const queue = await docker.listImages();
  const layers: string[][] = [];
  const inspectQueued = async () => {
    for (let image = queue.pop(); image; image = queue.pop()) {
      try {
        layers.push((await docker.getImage(image.Id).inspect()).RootFS.Layers ?? []);
      } catch (error) {
        // An image that was just removed, or is damaged, has nothing to reuse.
        if (statusOf(error) === undefined) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_INSPECTIONS }, inspectQueued));
  return layers;
}
