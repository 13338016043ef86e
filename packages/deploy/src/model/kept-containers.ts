/**
 * A kept container was replaced or removed, and stays on the engine for the files that it has written outside its
 * volumes. It cannot start, and is no longer part of its cluster. Labels cannot change, so its name is its record.
 */
import type { FoundContainer } from './container.ts';

/** Earlier versions take such a container for a worker that has finished its job, and so never try to start it. */
const KEPT_PREFIX = 'rollcall.leaving.kept.';
const RECORD = /\.(\d+)\.(\d+)\.(\d+)$/;

/**
 * The limits for all kept containers of an app. Each container lengthens every list of containers, and holds its image.
 * `images` is for one service in one release, whose number all failed deploys share with the next successful one.
 */
export const KEPT_LIMITS = { bytes: 2e9, count: 50, images: 2 };
export const KEPT_LIMIT_TEXT = `${KEPT_LIMITS.bytes / 1e9} GB`;

export interface KeptRecord {
  /** The last release in which it ran; 0 if there was none. */
  readonly release: number;
  readonly keptAt: Date;
  /** The size of all that it has written. Undefined for a task, which only its scheduler removes. */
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

type Limited = KeptRecord & Pick<FoundContainer, 'service' | 'imageId'>;

/**
 * The containers that exceed the limits.
 *
 * @param kept the newest first
 */
export function beyondLimits<Kept extends Limited>(kept: readonly Kept[], limits = KEPT_LIMITS): Kept[] {
  const hasRecentImage = (container: Kept) => {
    const alike = kept.filter(
      ({ service, release }) => service === container.service && release === container.release,
    );
    return [...new Set(alike.map(({ imageId }) => imageId))].indexOf(container.imageId) < limits.images;
  };
  // The plan has promised the room to the latest. After that, a large cache must not displace a small database.
  const rank = ({ release, bytes = 0 }: Kept) => (release === kept[0]?.release ? 0 : bytes);
  let room = limits.bytes;
  const fitting = kept
    .filter(hasRecentImage)
    .sort((a, b) => rank(a) - rank(b))
    .filter(({ bytes = 0 }) => {
      const fits = bytes <= room;
      if (fits) room -= bytes;
      return fits;
    });
  const staying = kept.filter((each) => fitting.includes(each));
  // The release with the most containers loses its oldest, so that restarts do not displace other releases.
  while (staying.length > limits.count) {
    const sizes = staying.map(({ release }) => staying.filter((each) => each.release === release).length);
    staying.splice(sizes.lastIndexOf(Math.max(...sizes)), 1);
  }
  return kept.filter((each) => !staying.includes(each));
}

/**
 * Whether a container's release has left the history. One from before this history goes with the first release.
 *
 * @param releases the numbers in the history
 */
export function isExpired({ release }: Pick<KeptRecord, 'release'>, releases: readonly number[]): boolean {
  const isEarlier = release === 0 || release > Math.max(...releases);
  return (isEarlier ? 1 : release) < Math.min(...releases);
}
