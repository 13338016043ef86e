/** Finds out whether a server has the data with which a service would start. */

import type { Engine } from '../../engine/engine.ts';
import { type BackupEntry, isDump } from '../../model/built-in.ts';
import { isLive, type Spec } from '../../model/container.ts';
import { isAnonymous, type Mount, mountPath, overlaps } from '../../model/mounts.ts';
import { writtenMounts } from '../../plan/risks/data.ts';
import type { Cluster } from '../../state/cluster.ts';
import { serviceContainers } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { databaseMounts } from '../backups/database-mounts.ts';
import { dataVolumes } from '../backups/spec.ts';

/** A service with backups, as the app file describes it. */
export interface BackedUp extends BackupEntry {
  readonly spec: Omit<Spec, 'image'>;
}

export interface Presence extends BackupEntry {
  /** `absent` if any of its volumes and host paths is missing or half restored, and `empty` if none of them has data. */
  readonly state: 'present' | 'empty' | 'absent';
  /** Its named volumes and host paths. */
  readonly sources: readonly string[];
  /** Those that have data, or are in use. */
  readonly occupied: readonly string[];
  /** A running container of the service mounts one of them. */
  readonly isInUse: boolean;
  /** The mounts of its containers that the file replaces by others. */
  readonly left: readonly Mount[];
}

/**
 * It makes no request for a service that runs with its data.
 *
 * @param recovering as in the app's record
 */
export async function findPresence(
  entry: BackedUp,
  recovering: readonly string[],
  cluster: Cluster,
): Promise<Presence> {
  const { service, kind } = entry;
  const own =
    kind === 'certificates'
      ? cluster.containers.filter(({ spec }) => spec?.published?.https !== undefined)
      : serviceContainers(cluster).filter((each) => each.service === service);
  const mounts = dataMounts(entry);
  const sources = mounts.map(({ source }) => source);
  const held = writtenMounts(own);
  const isHeld = ({ source }: Mount) => held.some((each) => each.source === source);
  // `dataMounts` may take a directory with both data and configuration for the latter.
  const isInFile = ({ source, path }: Mount) =>
    sources.includes(source) || dataVolumes(entry.spec)[path] === source;
  const left = held.filter(
    (old) => !isInFile(old) && mounts.some((each) => !isHeld(each) && replaces(each, old)),
  );
  const moved = mounts.filter((each) => !isHeld(each) && left.some((old) => replaces(each, old)));
  const running = writtenMounts(own.filter(isLive)).map(({ source }) => source);
  const isUsed = (source: string) => (kind === 'certificates' ? own.some(isLive) : running.includes(source));
  const read = async ({ source }: Mount) => {
    if (isUsed(source)) return 'present';
    return recovering.includes(source) ? 'absent' : await contentOf(source, cluster.engine);
  };
  const found = await all(mounts, async (mount) => ({ mount, content: await read(mount) }));
  const occupied = found.filter(({ content }) => content === 'present').map(({ mount }) => mount.source);
  const presence = { service, kind, sources, occupied, left, isInUse: sources.some(isUsed) };

  const stays = (old: Mount) => isAnonymous(old) || isInFile(old);
  // A mount that is added to a deployed service is meant to start empty.
  const expected = moved.length > 0 ? moved : mounts.filter((each) => !held.some(stays) || isHeld(each));
  const contents = found.filter(({ mount }) => expected.includes(mount)).map(({ content }) => content);
  // Anonymous volumes only pass from one container to the next.
  const inherits = own.length > 0 && (held.length === 0 || held.some(stays));
  if (contents.length === 0 && inherits) return { ...presence, state: 'present' };
  if (contents.length === 0) return { ...presence, state: 'absent', left: held };
  const state = (['absent', 'present'] as const).find((each) => contents.includes(each)) ?? 'empty';
  return { ...presence, state };
}

/** A mount inside an anonymous volume leaves that volume in place. PostgreSQL 18 moved its own one level up. */
function replaces(next: Mount, old: Mount): boolean {
  return overlaps(next.path, old.path) && !(isAnonymous(old) && next.path.length > old.path.length);
}

function dataMounts({ kind, spec }: BackedUp): Mount[] {
  const mounts = Object.entries(dataVolumes(spec)).map(
    ([path, source]): Mount =>
      source.startsWith('/')
        ? { type: 'bind', source: mountPath(source), path, isWritable: true }
        : { type: 'volume', source, path, isWritable: true },
  );
  // This runs before the image is built or pulled.
  return isDump(kind)
    ? databaseMounts({ mounts, spec: { ...spec, image: '' } }, { volumes: [], variables: {} })
    : mounts;
}

/** @param source a volume or a host path */
export async function contentOf(
  source: string,
  { hostFiles, volumes }: Engine,
): Promise<'present' | 'empty' | 'absent'> {
  if (!(await (source.startsWith('/') ? hostFiles : volumes).exists(source))) return 'absent';
  return (await hostFiles.hasData(source)) ? 'present' : 'empty';
}
