import { HEALTHY_FILE } from '@rollcall/handler';
import type { Engine } from '../../engine/engine.ts';
import type { FoundContainer } from '../../model/container.ts';

/**
 * Returns the container IDs of the nodes that are running and have nothing else to report, judging by the size of a
 * file instead of an exec. The status of all others has to be read, including nodes of earlier releases, whose file is
 * always empty, and those that keep it on a tmpfs.
 */
export async function untroubledNodes(
  engine: Pick<Engine, 'fileSize'>,
  containers: readonly FoundContainer[],
): Promise<Set<string>> {
  const candidates = containers.filter(({ role, state }) => role === 'backend' && state === 'running');
  const found = candidates.map(async ({ id }) => {
    // A proxy may forbid this request. If the engine itself fails, reading the status reports that.
    const size = await engine.fileSize(id, HEALTHY_FILE).catch(() => undefined);
    return size ? [id] : [];
  });
  return new Set((await Promise.all(found)).flat());
}
