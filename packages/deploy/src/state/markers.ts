/**
 * A marker records an unfinished change. It is a container that never starts, which every snapshot includes and every
 * version reads. A prune removes such containers, so a volume with the same name and labels stands behind it.
 */

import type { Environment } from '../model/container.ts';
import type { Cluster } from './cluster.ts';
import { readCluster } from './cluster.ts';

/** Its value is the cluster's name. */
const MARKER_LABEL = 'rollcall.marker';

type Place = Pick<Cluster, 'name' | 'engine'>;

/** @returns false if it exists */
export async function setMarker(
  marker: string,
  labels: Environment,
  { name, engine }: Place,
): Promise<boolean> {
  if (!(await engine.reserve(marker, labels))) return false;
  await engine.volumes.ensure({ name: marker, labels: { ...labels, [MARKER_LABEL]: name } });
  return true;
}

export async function removeMarker(marker: string, { engine }: Place): Promise<void> {
  if (!(await engine.removeVolume(marker))) await engine.volumes.discard(marker);
  await engine.remove(marker);
}

/** Like `readCluster`, with the markers whose containers were pruned. */
export async function readWithMarkers(place: Place): Promise<Cluster> {
  const [cluster, volumes] = await Promise.all([
    readCluster(place),
    place.engine.volumes.list(`${MARKER_LABEL}=${place.name}`),
  ]);
  const empty = {
    imageId: '',
    state: 'created',
    createdAt: new Date(0),
    networks: [],
    published: [],
    mounts: [],
  } as const;
  const pruned = volumes
    .filter(({ name }) => !cluster.all.some((each) => each.name === name))
    .map(({ name, labels = {} }) => ({ ...empty, id: name, name, labels }));
  return { ...cluster, all: [...cluster.all, ...pruned] };
}

export const restoreMarker = (cluster: string) => `rollcall.restore.${cluster}`;
