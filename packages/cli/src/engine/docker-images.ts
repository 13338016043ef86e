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
import { withUnstartedContainer } from './unstarted-container.ts';
import { ORIGINAL_TAG, type Recipe } from './wrap-recipe.ts';

export const RUNTIME_IMAGE = 'rollcall/runtime';

/** The containerd store compresses each new layer. At the default level, that is most of a wrap's time. */
const FAST_EXPORT = {
  outputs: JSON.stringify([{ Type: 'moby', Attrs: { compression: 'gzip', 'compression-level': '1' } }]),
};

/** A younger temporary tag may belong to a wrap in another process. */
const ABANDONED_AFTER_MS = 3_600_000;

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
  const [original, runtime, { SystemTime, DriverStatus }] = await Promise.all([
    docker.getImage(finishedId).inspect(),
    docker.getImage(RUNTIME_IMAGE).inspect(),
    docker.info(),
  ]);
  const startedAt = new Date(SystemTime);
  const version = `${startedAt.getTime()}-${randomBytes(6).toString('hex')}`;
  const finished = `${ORIGINAL_TAG}:${version}`;
  // Without its platform, the builder would look for an image of another architecture in a registry.
  const isForeign = original.Architecture !== runtime.Architecture;
  const from = isForeign ? `--platform=${original.Os}/${original.Architecture} ${finished}` : finished;
  await docker.getImage(finishedId).tag({ repo: ORIGINAL_TAG, tag: version });
  try {
    const context = { dockerfile: dockerfile.replace(ORIGINAL_TAG, from), files };
    const isContainerd = JSON.stringify(DriverStatus ?? []).includes('io.containerd.snapshotter');
    return await build(docker, context, { t: tag, labels: { ...labels }, ...(isContainerd && FAST_EXPORT) });
  } finally {
    await docker.getImage(finished).remove({ noprune: true });
    await removeAbandonedTags(docker, startedAt).catch(() => undefined);
    if (await hasBuildKit(docker)) {
      // The image is usable without this, and a proxy in front of the engine may forbid it.
      await pruneWrapCache(docker, { startedAt, runtimeSize: runtime.Size }).catch(() => undefined);
    }
  }
}

/** An interrupted wrap leaves its temporary tag, which would keep the original image forever. */
async function removeAbandonedTags(docker: Docker, now: Date): Promise<void> {
  const images = await docker.listImages({ filters: { reference: [ORIGINAL_TAG] } });
  for (const tag of images.flatMap(({ RepoTags }) => RepoTags ?? [])) {
    const [, createdAt] = new RegExp(`${ORIGINAL_TAG}:(\\d+)-`).exec(tag) ?? [];
    if (now.getTime() - Number(createdAt) > ABANDONED_AFTER_MS) await docker.getImage(tag).remove();
  }
}

async function build(
  docker: Docker,
  { dockerfile, files }: Pick<Recipe, 'dockerfile' | 'files'>,
  options: { readonly t: string; readonly labels: Record<string, string>; readonly outputs?: string },
): Promise<string> {
  const context = archiveOf({ Dockerfile: dockerfile, ...Object.fromEntries(files) });
  const stream = await docker.buildImage(context, {
    ...options,
    rm: true,
    forcerm: true,
    ...((await hasBuildKit(docker)) && { version: '2' }),
  });
  const problem = await progressError(docker, stream);
  if (problem !== undefined) throw new Error(problem);
  return (await docker.getImage(options.t).inspect()).Id;
}

/** Whether the image contains a node's s6 services. */
export async function hasScandir(docker: Docker, image: string): Promise<boolean> {
  return await withUnstartedContainer(docker, { Image: image }, containerHasScandir);
}

/** Like `hasScandir`, but for a container in any state. */
export async function containerHasScandir(container: Container): Promise<boolean> {
  try {
    await container.infoArchive({ path: '/opt/rollcall/scandir' });
    return true;
  } catch (error) {
    if (statusOf(error) === 404) return false;
    throw error;
  }
}

/** Implements `ImageStore.imageLayers`. */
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
