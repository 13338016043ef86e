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

/** Runs a temporary container, and removes it. */
export async function runToCompletion(
  docker: Docker,
  options: Dockerode.ContainerCreateOptions,
): Promise<{ exitCode: number; output: string }> {
  const container = await docker.createContainer({
    ...options,
    Labels: { [TEMPORARY_LABEL]: 'true' },
    // With a terminal, the log has no frames.
    Tty: true,
    HostConfig: { ...options.HostConfig, LogConfig: { Type: 'json-file', Config: {} } },
  });
  try {
    await container.start();
    const { StatusCode: exitCode } = await container.wait();
    return { exitCode, output: String(await container.logs({ stdout: true })) };
  } finally {
    await container.remove({ force: true, v: true });
  }
}

export type WithImage = <T>(create: (image: string) => Promise<T>) => Promise<T>;

export function ignoreMissing(error: unknown): undefined {
  if (statusOf(error) !== 404) throw error;
}
