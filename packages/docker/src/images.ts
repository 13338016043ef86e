import { type Docker, type ProgressEvent, versionOf } from './client.ts';

/**
 * Reads the stream of a pull, an import, a load or a build to its end. BuildKit's messages arrive as `stream` lines.
 *
 * @returns the engine's error; undefined when there was none
 */
export async function progressError(
  docker: Docker,
  stream: NodeJS.ReadableStream,
  onEvent?: (event: ProgressEvent) => void,
): Promise<string | undefined> {
  const events = await new Promise<ProgressEvent[]>((resolve, reject) => {
    docker.followProgress(stream, (error, all) => (error ? reject(error) : resolve(all)), onEvent);
  });
  const failure = events.find(({ errorDetail, error }) => errorDetail || error !== undefined);
  return failure && (failure.errorDetail?.message || failure.error || 'the engine gave no reason');
}

/** BuildKit is part of Docker since 18.09 (API 1.39); Podman has neither it nor its sessions. */
export async function hasBuildKit(docker: Docker): Promise<boolean> {
  const { ApiVersion, Components = [] } = await versionOf(docker);
  const [major = 0, minor = 0] = ApiVersion.split('.').map(Number);
  const isPodman = Components.some(({ Name }) => Name === 'Podman Engine');
  return !isPodman && (major > 1 || minor >= 39);
}
