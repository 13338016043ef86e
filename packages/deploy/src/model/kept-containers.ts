/**
 * A kept container was replaced or removed, and stays on the engine for the files that it has written outside its
 * volumes. It cannot start, and is no longer part of its cluster. Labels cannot change, so its name is its record.
 */
import type { FoundContainer } from './container.ts';

/** Earlier versions take such a container for a worker that has finished its job, and so never try to start it. */
const KEPT_PREFIX = 'rollcall.leaving.kept.';
const RECORD = /\.(\d+)\.(\d+)\.(\d+)$/;

/** The limits for all kept containers of an app. Each of them also lengthens every list of containers. */
export const KEPT_LIMITS = { bytes: 2e9, count: 50 };
export const KEPT_LIMIT_TEXT = `${KEPT_LIMITS.bytes / 1e9} GB`;

export interface KeptRecord {
  /** The last release in which it ran; 0 if there was none. */
  readonly release: number;
  readonly keptAt: Date;
  /** The size of all that it has written. Undefined for a Swarm's task, which only the Swarm removes. */
  readonly bytes: number | undefined;
}

export type KeptContainer = FoundContainer & KeptRecord;

export const isKept = ({ name }: { readonly name: string }) => name.startsWith(KEPT_PREFIX);

export function keptContainerName(
  { node }: Pick<FoundContainer, 'node'>,
  cluster: string,
  { release, keptAt, bytes = 0 }: KeptRecord,
): string {
  return `${KEPT_PREFIX}${cluster}-${node}.${release}.${keptAt.getTime()}.${bytes}`;
}

/** Undefined for any other name. */
export function parseKeptRecord(name: string): KeptRecord | undefined {
  const [, release, time, bytes] = (isKept({ name }) && RECORD.exec(name)) || [];
  if (bytes === undefined) return undefined;
  return { release: Number(release), keptAt: new Date(Number(time)), bytes: Number(bytes) };
}

/** The containers that exceed the limits. A large one does not displace the small ones before it. */
export function beyondLimits<Kept extends KeptRecord>(kept: readonly Kept[], limits = KEPT_LIMITS): Kept[] {
  let room = limits.bytes;
  const own = kept
    .filter(({ bytes }) => bytes !== undefined)
    .sort((a, b) => b.keptAt.getTime() - a.keptAt.getTime());
  const staying = own.filter(({ bytes = 0 }) => {
    const fits = bytes <= room;
    if (fits) room -= bytes;
    return fits;
  });
  // The release with the most containers loses its oldest, so that restarts and failed deploys do not displace others.
  while (staying.length > limits.count) {
    const sizes = staying.map(({ release }) => staying.filter((each) => each.release === release).length);
    staying.splice(sizes.lastIndexOf(Math.max(...sizes)), 1);
  }
  return own.filter((each) => !staying.includes(each));
}
