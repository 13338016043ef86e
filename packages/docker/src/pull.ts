import type { Docker } from './client.ts';

/** Starts a pull. @returns the engine's progress stream, for `progressError` */
export async function pullImage(docker: Docker, reference: string): Promise<NodeJS.ReadableStream> {
  return await docker.pull(reference);
}
