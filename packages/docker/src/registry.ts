/** Calls that make an engine contact a registry, with the credentials of `docker login`. */
import type { Docker } from './client.ts';
import { type Credentials, findCredentials } from './credentials.ts';
import { statusOf } from './errors.ts';

/** @returns the engine's progress stream, for `progressError` */
export async function pullImage(
  docker: Docker,
  reference: string,
  options: { readonly abortSignal?: AbortSignal; readonly platform?: string } = {},
): Promise<NodeJS.ReadableStream> {
  return await withCredentials(reference, (authconfig) => docker.pull(reference, { ...options, authconfig }));
}

/**
 * @param reference includes a tag; without one, the engine pushes every tag of the repository
 * @returns the engine's progress stream, for `progressError`
 */
export async function pushImage(docker: Docker, reference: string): Promise<NodeJS.ReadableStream> {
  // The engine requires the header even for an anonymous push.
  return await withCredentials(reference, (authconfig) =>
    docker.getImage(reference).push({ authconfig: authconfig ?? {} }),
  );
}

/**
 * Requests an image's manifest from its registry.
 *
 * @throws Error with the registry's response
 */
export async function inspectInRegistry(
  docker: Docker,
  reference: string,
  abortSignal: AbortSignal,
): Promise<void> {
  const request = {
    method: 'GET',
    path: `/distribution/${reference}/json`,
    statusCodes: { 200: true },
    abortSignal,
  };
  await withCredentials(
    reference,
    (authconfig) =>
      new Promise<void>((resolve, reject) => {
        docker.modem.dial({ ...request, authconfig }, (error) => (error ? reject(error) : resolve()));
      }),
  );
}

/**
 * If the credentials cannot be read, the call is anonymous, because a public image needs none. The error of a rejected
 * call then includes the reason.
 */
async function withCredentials<T>(
  reference: string,
  call: (credentials: Credentials | undefined) => Promise<T>,
): Promise<T> {
  const credentials = await findCredentials(reference).catch((problem: Error) => problem);
  if (!(credentials instanceof Error)) return await call(credentials);
  return await call(undefined).catch((error: Error) => {
    if (statusOf(error) !== undefined) {
      error.message = `${error.message.trim()} (no credentials were sent, because ${credentials.message})`;
    }
    throw error;
  });
}
