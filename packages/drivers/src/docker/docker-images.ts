import { type Recipe, runtimeOf } from '@rollcall/deploy';
import {
  archiveOf,
  type Container,
  type Docker,
  hasBuildKit,
  hasContainerdStore,
  progressError,
  statusOf,
  withLocalImages,
} from '@rollcall/docker';
import { ORIGINAL_TAG } from '../images/wrap/wrap-recipe.ts';
import { pruneWrapCache } from './build-cache.ts';
import { withUnstartedContainer } from './temporary-container.ts';

/** The containerd store compresses each new layer. At the default level, that is most of a wrap's time. */
const FAST_EXPORT = {
  outputs: JSON.stringify([{ Type: 'moby', Attrs: { compression: 'gzip', 'compression-level': '1' } }]),
};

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
  const runtimeImage = runtimeOf({ dockerfile });
  const [original, runtime, info] = await Promise.all([
    docker.getImage(finishedId).inspect(),
    docker.getImage(runtimeImage).inspect(),
    docker.info(),
  ]);
  const startedAt = new Date(info.SystemTime);
  const options = { t: tag, labels: { ...labels }, ...(hasContainerdStore(info) && FAST_EXPORT) };
  // Without its platform, the builder would not accept an image of another architecture.
  const isForeign = original.Architecture !== runtime.Architecture;
  const platform = isForeign ? `--platform=${original.Os}/${original.Architecture} ` : '';
  try {
    return await withLocalImages(docker, [original.Id, runtimeImage], ([originalName, runtimeName]) => {
      const local = dockerfile
        .replace(`FROM ${ORIGINAL_TAG}`, `FROM ${platform}${originalName}`)
        .replace(`FROM ${runtimeImage}`, `FROM ${runtimeName}`);
      return build(docker, { dockerfile: local, files }, options);
    });
  } finally {
    if (await hasBuildKit(docker)) {
      // The image is usable without this, and a proxy in front of the engine may forbid it.
      await pruneWrapCache(docker, { startedAt, runtimeSize: runtime.Size }).catch(() => undefined);
    }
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
