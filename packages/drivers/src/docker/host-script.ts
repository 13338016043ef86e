import { TEMPORARY_LABEL } from '@rollcall/deploy';
import type { Docker } from '@rollcall/docker';
import type Dockerode from 'dockerode';

const BUSYBOX = '/opt/rollcall/bin/busybox';

/**
 * Runs a script in the network of an engine's host, about which the Engine API reports nothing.
 *
 * @param image an image with Rollcall's runtime
 * @param script `$0` is BusyBox
 */
export async function runInHostNetwork(
  docker: Docker,
  image: string,
  script: string,
): Promise<{ exitCode: number; output: string }> {
  return await runToCompletion(docker, {
    Image: image,
    Entrypoint: [BUSYBOX, 'sh', '-c', script, BUSYBOX],
    // An engine with userns-remap rejects the host's network without `UsernsMode`.
    HostConfig: { NetworkMode: 'host', UsernsMode: 'host', CapDrop: ['ALL'] },
  });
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
