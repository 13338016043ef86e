/** Finds the data that a container holds outside its mounts. */

import { posix } from 'node:path';
import type { ContainerFiles } from '../../engine/container-files.ts';
import type { Engine } from '../../engine/engine.ts';
import type { FoundContainer } from '../../model/container.ts';
import { isBelow } from '../../model/mounts.ts';
import { all } from '../../support/async.ts';
import type { Candidate, Location } from './candidates.ts';
import { findCandidates, hasDatabaseSignature, isDocument, isOutsideApp, locate } from './candidates.ts';
import { isWithin, mountedPaths, writtenPaths } from './written.ts';

/** Each file costs up to two requests to the engine. */
const FILES_MAX = 96;
const ALIKE_MAX = 6;
/** Many apps have a cache, whose files would otherwise slow every deploy down. */
const TRANSIENT_MAX = 8;
const AT_ONCE = 8;
/** What an app writes this soon after its start may be part of that start. */
const STARTUP_MS = 120_000;

export interface Examined {
  readonly container: FoundContainer;
  readonly disposable: readonly string[];
  /** Databases come first. */
  readonly locations: readonly Location[];
  /** Other files that it has written, and that may be data in an unknown format. */
  readonly written: readonly string[];
  /** How many paths it has written in all. */
  readonly writtenCount: number;
  /** The files with a database's signature. */
  readonly databases: readonly string[];
}

/** @returns undefined if its files are out of reach */
export async function examine(
  container: FoundContainer,
  disposable: readonly string[],
  files: ContainerFiles,
  engine: Engine,
): Promise<Examined | undefined> {
  const { id, createdAt } = container;
  const changes = await files.changes(id);
  if (!changes) return undefined;
  const paths = writtenPaths(changes, [...mountedPaths(container), ...disposable]);
  const workingDirectory = paths.some(isOutsideApp) ? await files.workingDirectory(id) : '/';
  const listed = findCandidates(paths, changes, workingDirectory);
  const candidates = listed.filter(({ hint }) => hint !== 'configuration');
  const { startedAt = createdAt } = candidates.some(({ hint }) => hint === 'late')
    ? await engine.life(id)
    : {};
  const written = listed
    .filter(({ hint, path }) => hint === 'configuration' && changes.get(path))
    .map(({ path }) => path);
  const databases: string[] = [];
  const judge = async ({ path, hint }: Candidate): Promise<Location[]> => {
    const { size = 0, modifiedAt = 0 } = (await files.stat(id, path)) ?? {};
    // A recursive chown changes the image's files without writing to them. `docker cp` and `mv` keep a file's time.
    if (size === 0 || (modifiedAt < createdAt.getTime() && !changes.get(path))) return [];
    const isLate =
      modifiedAt > createdAt.getTime() &&
      [createdAt, startedAt].every(
        (start) => modifiedAt < start.getTime() || modifiedAt > start.getTime() + STARTUP_MS,
      );
    if (hint === 'upload' || (hint === 'late' && isLate)) return [locate(path, 'files', changes)];
    if (isDocument(path)) return [];
    if (hint !== 'transient') written.push(path);
    if (hint !== 'marker' && !hasDatabaseSignature(path, await files.head(id, path))) return [];
    databases.push(path);
    return [locate(path, 'database', changes)];
  };

  const found: Location[] = [];
  const distinct = withoutAlike(candidates);
  let rest = [
    ...distinct.filter(({ hint }) => hint !== 'transient'),
    ...distinct.filter(({ hint }) => hint === 'transient').slice(0, TRANSIENT_MAX),
  ];
  for (let count = 0; rest.length > 0 && count < FILES_MAX; count += AT_ONCE) {
    found.push(...(await all(rest.slice(0, AT_ONCE), judge)).flat());
    rest = rest.slice(AT_ONCE).filter(({ path }) => !found.some((each) => isWithin(path, each.path)));
  }
  found.sort((a, b) => a.kind.localeCompare(b.kind) || a.path.localeCompare(b.path));
  const outermost = found.filter(({ path }, index) =>
    found.every((other, at) => !isBelow(path, other.path) && (other.path !== path || at >= index)),
  );
  // Loose files have no directory that stands for those that were not examined.
  const loose = new Set(
    outermost.filter(({ isLoose, kind }) => isLoose && kind === 'files').map(({ path }) => groupOf(path)),
  );
  const siblings = candidates
    .filter(({ path }) => loose.has(groupOf(path)) && !outermost.some((each) => each.path === path))
    .map(({ path }): Location => ({ kind: 'files', path, isLoose: true }));
  const locations = outermost.map((each) => ({
    ...each,
    files: candidates
      .filter(
        ({ path, hint }) => isBelow(path, each.path) && (hint !== 'transient' || databases.includes(path)),
      )
      .map(({ path }) => path),
  }));
  const writtenCount = paths.length;
  return { container, disposable, locations: [...locations, ...siblings], written, writtenCount, databases };
}

const groupOf = (path: string) => `${posix.dirname(path)}/*${posix.extname(path)}`;

/** A few files of one type speak for their directory. */
function withoutAlike(candidates: readonly Candidate[]): Candidate[] {
  const counts = new Map<string, number>();
  return candidates.filter(({ path, hint }) => {
    const count = counts.get(groupOf(path)) ?? 0;
    counts.set(groupOf(path), count + 1);
    return count < ALIKE_MAX || hint === 'database';
  });
}
