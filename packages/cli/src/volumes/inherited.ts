import { type DesiredContainer, type FoundContainer, isLive } from '../cluster/container.ts';
import { isAnonymous, type Mount } from '../cluster/mounts.ts';

/**
 * The anonymous volumes that a new container takes over from the one that it replaces, as in Compose.
 *
 * @param imageVolumes the paths of its image's VOLUME instructions
 * @returns path in the container -> NAME:PATH
 */
export function inheritedVolumes(
  { node, role, slot, spec }: DesiredContainer,
  imageVolumes: readonly string[],
  containers: readonly FoundContainer[],
): Record<string, string> {
  const predecessors = containers
    .filter((each) => (role === 'balancer' ? each.node === node : each.slot === slot))
    // An interrupted update leaves several. Later entries win below: one that runs, else the oldest.
    .sort((a, b) => Number(isLive(a)) - Number(isLive(b)) || b.createdAt.getTime() - a.createdAt.getTime());
  const isWanted = ({ path }: Mount) => {
    const configured = spec.volumes?.[path];
    return configured === undefined ? imageVolumes.includes(path) : configured === path;
  };
  const volumes = predecessors
    .flatMap(({ mounts }) => mounts)
    .filter((each) => isAnonymous(each) && isWanted(each));
  return Object.fromEntries(volumes.map(({ source, path }) => [path, `${source}:${path}`]));
}
