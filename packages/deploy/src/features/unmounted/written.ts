/** What a container has written outside its mounts, whatever that is. Nothing here guesses whether it is data. */

import { posix } from 'node:path';
import type { ContainerFiles, FileChanges } from '../../engine/container-files.ts';
import type { FoundContainer } from '../../model/container.ts';
import {
  APP_DIRECTORY,
  isBelow,
  KEY_DIRECTORY,
  LOG_DIRECTORY,
  RUN_DIRECTORY,
  RUNTIME_MOUNTS,
} from '../../model/mounts.ts';
import { secretPath } from '../../state/secrets.ts';
import { all } from '../../support/async.ts';

/** The runtime gives this home directory to a user who cannot write to theirs. */
export const TEMPORARY_HOME = `${RUN_DIRECTORY}/home`;
/** Rollcall itself writes to these. A kept container has a file at /proc. */
const OWN_PATHS = [
  ...RUNTIME_MOUNTS,
  APP_DIRECTORY,
  KEY_DIRECTORY,
  LOG_DIRECTORY,
  RUN_DIRECTORY,
  '/var/log/serf.log',
  '/proc',
];
/** With more paths than this, it is not worth a request for each to find that none is a file. */
export const FEW_PATHS = 16;
/** With more downloads than this below a directory, it is quicker to download all of it. */
const DOWNLOADS_MAX = 32;

export const isWithin = (path: string, outer: string) => outer === '/' || isBelow(`${path}/`, outer);

export function mountedPaths({ mounts, spec }: FoundContainer): string[] {
  return [
    ...mounts.map(({ path }) => path),
    ...Object.keys({ ...spec?.volumes, ...spec?.tmpfs, ...spec?.extras?.mountedFiles }),
    ...Object.keys(spec?.secrets ?? {}).map(secretPath),
  ];
}

/**
 * The changed paths that have no change below them: files, links and directories.
 *
 * @param skipped the mounts, and the paths that the user has declared disposable
 */
export function writtenPaths(changes: FileChanges, skipped: readonly string[]): string[] {
  const directories = new Set([...changes.keys()].map(posix.dirname));
  return [...changes.keys()].filter(
    (path) =>
      !directories.has(path) &&
      (isBelow(path, TEMPORARY_HOME) || !OWN_PATHS.some((each) => isWithin(path, each))) &&
      !skipped.some((each) => isWithin(path.replace(/-wal$/, ''), each)),
  );
}

/** Whether any of those paths may be a file with content. */
export async function hasContent(
  id: string,
  paths: readonly string[],
  files: ContainerFiles,
): Promise<boolean> {
  if (paths.length > FEW_PATHS) return true;
  return (await all(paths, (path) => files.stat(id, path))).some((each) => each && each.size > 0);
}

/**
 * Divides paths among few downloads. A download of a directory includes the image's files and the mounts in it.
 *
 * @returns the paths by the file or directory whose download has them
 */
export function planDownloads(
  paths: readonly string[],
  changes: FileChanges,
  mounted: readonly string[],
): Map<string, string[]> {
  const hasMount = (directory: string) => mounted.some((each) => isWithin(each, directory));
  const outermostNew = (path: string): string => {
    const parent = posix.dirname(path);
    return changes.get(parent) && !hasMount(parent) ? outermostNew(parent) : path;
  };
  const downloads = groupBy(paths, outermostNew);
  const deepest = [...downloads.keys()].reduce((most, root) => Math.max(most, root.split('/').length), 0);
  for (let depth = deepest - 1; depth > 1; depth -= 1) {
    for (const [directory, roots] of groupBy(downloads.keys(), (root) => root.split('/', depth).join('/'))) {
      if (roots.length <= DOWNLOADS_MAX || hasMount(directory)) continue;
      const merged = roots.flatMap((root) => downloads.get(root) ?? []);
      for (const root of roots) downloads.delete(root);
      downloads.set(directory, merged);
    }
  }
  return downloads;
}

function groupBy(paths: Iterable<string>, keyOf: (path: string) => string): Map<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const path of paths) {
    const key = keyOf(path);
    const group = groups.get(key) ?? [];
    group.push(path);
    groups.set(key, group);
  }
  return groups;
}
