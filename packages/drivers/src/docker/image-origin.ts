/** Distinguishes images that were built or loaded on an engine from those that it pulled. */

import { type ImageOrigin, isOwnRepository, namesRegistry, repositoryName } from '@rollcall/deploy';
import { type Docker, inspectInRegistry } from '@rollcall/docker';
import type { InspectedImage } from './image-content.ts';

const REGISTRY_TIMEOUT_MS = 5000;
const NOT_FOUND = /manifest unknown|name unknown|not found/i;
/** Docker Hub responds like this for a repository that does not exist. A rejected login is only `unauthorized`. */
const DENIED = /access (?:to the resource is )?denied|insufficient_scope/i;

/**
 * The classic image store records a digest only after a pull or a push. The containerd store reports one for every
 * image, so only the registry can tell.
 */
export async function findOrigin(
  docker: Docker,
  name: string,
  { RepoDigests, Descriptor, Architecture, Manifests }: InspectedImage,
  architecture = Architecture,
): Promise<ImageOrigin> {
  if (isOwnRepository(name)) return 'local';
  const repository = repositoryName(name);
  // A digest in another repository does not show that this one has the image.
  if (!Descriptor) return RepoDigests?.map(repositoryName).includes(repository) ? 'registry' : 'local';
  // A pull leaves out the other platforms of an image, and a build does not. That does not prove the name, so a copy
  // that could be shipped is still looked up.
  const isPartial = Manifests?.some(({ Kind, Available }) => Kind === 'image' && !Available);
  if (isPartial && architecture !== Architecture) return 'registry';
  const reference = `${repository}@${Descriptor.digest}`;
  try {
    await inspectInRegistry(docker, reference, AbortSignal.timeout(REGISTRY_TIMEOUT_MS));
    return 'registry';
  } catch (error) {
    const { message } = error as Error;
    return NOT_FOUND.test(message) || (!namesRegistry(name) && DENIED.test(message)) ? 'local' : 'unknown';
  }
}
