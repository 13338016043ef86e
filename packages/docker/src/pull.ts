import type { Docker } from './client.ts';
import { findCredentials } from './credentials.ts';
import { statusOf } from './errors.ts';

/**
 * Starts a pull with the credentials of `docker login`. If they cannot be read, the pull is anonymous, because a public
 * image needs none; the error of a rejected pull then includes the reason.
 *
 * @returns the engine's progress stream, for `progressError`
 */
export async function pullImage(
  docker: Docker,
  reference: string,
  options: { readonly abortSignal?: AbortSignal } = {},
): Promise<NodeJS.ReadableStream> {
  const credentials = await findCredentials(reference).catch((problem: Error) => problem);
  if (!(credentials instanceof Error))
    return await docker.pull(reference, { ...options, authconfig: credentials });
  return await docker.pull(reference, { ...options }).catch((error: Error) => {
    if (statusOf(error) !== undefined) {
      error.message = `${error.message.trim()} (no credentials were sent, because ${credentials.message})`;
    }
    throw error;
  });
}
