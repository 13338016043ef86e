/** Tells an image that was built or loaded on an engine from one that it pulled. */
import { type Docker, inspectInRegistry } from '@rollcall/docker';
import { namesRegistry } from '../model/image-name.ts';
import type { InspectedImage } from './image-content.ts';
import type { ImageOrigin } from './image-store.ts';

const REGISTRY_TIMEOUT_MS = 5000;
const NOT_FOUND = /manifest unknown|name unknown|not found/i;
/** Docker Hub responds like this for a repository that does not exist. */
const DENIED = /denied|unauthorized/i;

/**
 * The classic image store records a digest only after a pull or a push. The containerd store reports one for every
 * image, so only the registry can tell.
 */
export async function findOrigin(
  docker: Docker,
  name: string,
  { RepoDigests, Descriptor }: InspectedImage,
): Promise<ImageOrigin> {
  if (!Descriptor) return (RepoDigests ?? []).length === 0 ? 'local' : 'registry';
  const reference = `${name.replace(/@.*$/, '').replace(/:[^/]+$/, '')}@${Descriptor.digest}`;
  try {
    await inspectInRegistry(docker, reference, AbortSignal.timeout(REGISTRY_TIMEOUT_MS));
    return 'registry';
  } catch (error) {
    const { message } = error as Error;
    return NOT_FOUND.test(message) || (!namesRegistry(name) && DENIED.test(message)) ? 'local' : 'unknown';
  }
}
