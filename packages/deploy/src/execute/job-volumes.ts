import type { DesiredContainer } from '../model/container.ts';
import { volumeSource } from '../model/mounts.ts';
import { groupBySlot, serviceNodes } from '../model/nodes.ts';
import type { DeployContext } from '../state/context.ts';
import { inheritedVolumes } from '../state/volumes/inherited.ts';

export interface JobVolumes {
  /** The slot of the node whose anonymous volumes the job shares. */
  readonly slot: string | undefined;
  /** The paths at which the job gets a volume that is removed with it. */
  readonly emptyPaths: readonly string[];
}

/**
 * A job shares the anonymous volumes of its service's only node, which that node's successor takes over.
 *
 * @param imageVolumes the paths of its image's VOLUME instructions
 */
export function planJobVolumes(
  job: DesiredContainer,
  imageVolumes: readonly string[],
  { containers, renewsVolumes }: Pick<DeployContext, 'containers' | 'renewsVolumes'>,
): JobVolumes {
  const { service = '', volumes = {}, tmpfs, extras } = job.spec;
  const [only, ...others] = groupBySlot(serviceNodes(containers, service));
  const slot = renewsVolumes || others.length > 0 ? undefined : only?.first.slot;
  const shared = slot === undefined ? {} : inheritedVolumes({ ...job, slot }, imageVolumes, containers);
  const paths = new Set([...imageVolumes, ...Object.keys(volumes)]);
  const isAnonymous = (path: string) =>
    !(path in { ...tmpfs, ...extras?.mountedFiles }) && volumeSource(volumes[path] ?? path) === undefined;
  return { slot, emptyPaths: [...paths].filter((path) => isAnonymous(path) && !(path in shared)) };
}
