import type { FoundContainer } from '../../model/container.ts';
import { isAnonymous, isBelow } from '../../model/mounts.ts';

/** Warns about a volume that narrowly misses the image's VOLUME, as after PostgreSQL 18 moved its data. */
export function nestedVolumeWarnings({
  service,
  mounts,
}: Pick<FoundContainer, 'service' | 'mounts'>): string[] {
  const named = mounts.filter((mount) => mount.isWritable && !isAnonymous(mount));
  return mounts.filter(isAnonymous).flatMap(({ path }) => {
    const near = named.find((each) => isBelow(each.path, path) || isBelow(path, each.path));
    if (!near) return [];
    return [
      `${service} mounts ${near.source} at ${near.path}, but has an anonymous volume at ${path}. ` +
        `If it stores its data there, mount ${near.source} at ${path} instead.`,
    ];
  });
}
