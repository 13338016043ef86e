/** Decides which mounts a restore replaces. */
import { posix } from 'node:path';
import type { Environment, Spec } from '../model/container.ts';
import { isBelow, type Mount } from '../model/mounts.ts';
import type { Part } from './record.ts';

export interface Mounting {
  readonly mounts: readonly Mount[];
  readonly spec?: Spec | undefined;
}

export interface DataOwner extends Mounting {
  readonly service: string;
  /** Those of its mounts that the snapshot may fill. */
  readonly data: readonly Mount[];
  /** Those of them to which a database does not write by itself. */
  readonly onlyFiles?: readonly Mount[];
}

export const overlaps = (one: string, other: string) =>
  one === other || isBelow(one, other) || isBelow(other, one);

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

/**
 * Selects the mounts that a database writes to. People rarely mark configuration, certificates and init scripts as
 * read-only. A scratch database needs those as they are, and a dump does not contain them. A wrong guess makes the
 * scratch database fail, because it gets every other mount read-only.
 *
 * @param image the paths of its VOLUME instructions, and its variables
 */
export function databaseMounts(
  { mounts, spec }: Mounting,
  image: { readonly volumes: readonly string[]; readonly variables: Environment },
): Mount[] {
  const words = [...(spec?.command ?? []), ...Object.values({ ...image.variables, ...spec?.env })].flatMap(
    (text) => text.split(/[\s='"]+/),
  );
  return mounts.filter(({ type, path, isWritable }) => {
    if (!isWritable) return false;
    // The image may not be known yet, and a data directory may also hold a configuration file.
    if (image.volumes.length === 0 && /\/data$|^\/var\/lib\/[^/.]+$/.test(path)) return true;
    if (image.volumes.some((each) => overlaps(each, path))) return true;
    const named = words.filter((word) => word === path || isBelow(word, path));
    if (/\/etc\/|initdb\.d|^\/run\/secrets/.test(path)) return false;
    if (named.some((word) => /\.(conf|cnf|ini|acl|crt|key|pem)$/.test(word))) return false;
    return (
      type === 'volume' || named.length > 0 || image.volumes.length === 0 || /^\/(var|run|tmp)\b/.test(path)
    );
  });
}
