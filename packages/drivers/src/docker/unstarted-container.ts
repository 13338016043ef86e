import { TEMPORARY_LABEL } from '@rollcall/deploy';
import { type Container, type Docker, statusOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';

/**
 * Provides a temporary container that is never started, because the Engine API reaches the files of an image or a
 * volume only through a container.
 */
export async function withUnstartedContainer<T>(
  docker: Docker,
  options: Dockerode.ContainerCreateOptions,
  use: (container: Container) => Promise<T>,
): Promise<T> {
  const Labels = { ...options.Labels, [TEMPORARY_LABEL]: 'true' };
  const container = await docker.createContainer({ ...options, Cmd: ['/absent'], Labels });
  try {
    return await use(container);
  } finally {
    await container.remove({ force: true, v: true });
  }
}

export type WithImage = <T>(create: (image: string) => Promise<T>) => Promise<T>;

export function ignoreMissing(error: unknown): undefined {
  if (statusOf(error) !== 404) throw error;
}
