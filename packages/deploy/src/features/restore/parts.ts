/** Decides which mounts a restore replaces. */

import { posix } from 'node:path';
import { isBelow, type Mount } from '../../model/mounts.ts';
import type { Mounting } from '../backups/database-mounts.ts';
import type { Part } from './record.ts';

export interface DataOwner extends Mounting {
  readonly service: string;
  /** Those of its mounts that the snapshot may fill. */
  readonly data: readonly Mount[];
  /** Those of them to which a database does not write by itself. */
  readonly onlyFiles?: readonly Mount[];
}

/** A host path, or a volume's name followed by a path in it. */
export const locationOf = ({ source, subpath }: Pick<Part, 'source' | 'subpath'>) =>
  posix.join(source, subpath, '.');

export function locationsOf({ mounts, spec }: Mounting): string[] {
  return mounts.map(({ source, path }) =>
    locationOf({ source, subpath: spec?.extras?.subpaths?.[path] ?? '' }),
  );
}

/**
 * Data that several services share is restored from the snapshot of the first.
 *
 * @param reserved the locations of the repository and of data with snapshots of its own, which may lie inside a mount
 */
export function planParts(owners: readonly DataOwner[], reserved: readonly string[]): Part[] {
  const taken = [...reserved, ...owners.flatMap(({ data, spec }) => locationsOf({ mounts: data, spec }))];
  const parts = owners.flatMap(({ service, spec, mounts, data, onlyFiles = [] }) => {
    const paths = [...mounts.map(({ path }) => path), ...Object.keys(spec?.extras?.mountedFiles ?? {})];
    return data.map(({ source, path }) => {
      const place = { source, subpath: spec?.extras?.subpaths?.[path] ?? '' };
      const spared = new Set([...inside(path, paths), ...inside(locationOf(place), taken)]);
      return {
        service,
        path,
        ...place,
        spared: [...spared],
        ...(onlyFiles.some((each) => each.path === path) && { hasOnlyFiles: true }),
      };
    });
  });
  return parts.filter((part) => parts.find((each) => locationOf(each) === locationOf(part)) === part);
}

function inside(directory: string, paths: readonly string[]): string[] {
  return paths.flatMap((path) => (isBelow(path, directory) ? path.slice(directory.length + 1) : []));
}
