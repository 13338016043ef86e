import { type DesiredContainer, type FoundContainer, isLive } from '../../model/container.ts';
import { isAnonymous, type Mount } from '../../model/mounts.ts';

/**
 * The anonymous volumes that a new container takes over from the one that it replaces, as in Compose.
 *
 * @param imageVolumes the paths of its image's VOLUME instructions
 * @returns path in the container -> NAME:PATH
 */
export function inheritedVolumes(
  { node, role, slot, spec, imageId }: DesiredContainer,
  imageVolumes: readonly string[],
  containers: readonly FoundContainer[],
): Record<string, string> {
  const predecessors = containers
    .filter((each) => (role === 'balancer' ? each.node === node : each.slot === slot))
    // An interrupted update leaves several. Later entries win below: one that runs, else the oldest.
    .sort((a, b) => Number(isLive(a)) - Number(isLive(b)) || b.createdAt.getTime() - a.createdAt.getTime());
  const isWanted = ({ path }: Mount, predecessor: FoundContainer) => {
    if (spec.extras?.mountedFiles?.[path]) return false;
    const configured = spec.volumes?.[path];
    if (configured !== undefined) return configured === path;
    // The volume may belong to another container.
    if (predecessor.spec?.extras?.hostConfig?.['VolumesFrom'] && !imageVolumes.includes(path)) return false;
    // The engine cannot list the volumes of an image that it has deleted, but the predecessor shows them.
    const isOfSameImage = predecessor.imageId === imageId && predecessor.spec?.volumes?.[path] === undefined;
    return spec.tmpfs?.[path] === undefined && (imageVolumes.includes(path) || isOfSameImage);
  };
  const volumes = predecessors.flatMap((each) =>
    each.mounts.filter((mount) => isAnonymous(mount) && isWanted(mount, each)),
  );
  return Object.fromEntries(volumes.map(({ source, path }) => [path, `${source}:${path}`]));
}
