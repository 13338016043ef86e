import type { ImageConfig } from '@rollcall/deploy';
import { type Docker, entriesOf, statusOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import type { LogConfig } from './log-config.ts';
import { withUnstartedContainer } from './temporary-container.ts';

/** Each file in it lists directories, one per line: see images/runtime/build/init.c. */
const WRITES = '/opt/rollcall/writes';

/** What a container gets from its image and from the engine. */
export interface ContainerDefaults {
  readonly image: ImageConfig;
  readonly log: LogConfig;
  /** The directories that the node's own processes write to, if its root is read-only. */
  readonly writableDirectories: readonly string[];
}

/**
 * Reads the defaults from a container that is never started, because the Engine API reveals neither the daemon's log
 * options nor an image's files in any other way.
 */
export async function readContainerDefaults(
  docker: Docker,
  image: string,
  isReadOnly: boolean,
): Promise<ContainerDefaults> {
  return await withUnstartedContainer(docker, { Image: image }, async (probe) => {
    const [{ Config }, { HostConfig }] = await Promise.all([
      docker.getImage(image).inspect(),
      probe.inspect(),
    ]);
    const log = HostConfig.LogConfig ?? { Type: '' };
    return {
      image: Config,
      log,
      writableDirectories: isReadOnly ? await readWritableDirectories(probe) : [],
    };
  });
}

async function readWritableDirectories(container: Dockerode.Container): Promise<string[]> {
  try {
    const files = await entriesOf(await container.getArchive({ path: WRITES }));
    return files.flatMap(({ content }) => content.toString('utf8').match(/^\/[^\r\n]+/gm) ?? []);
  } catch (error) {
    if (statusOf(error) === 404) return [];
    throw error;
  }
}
