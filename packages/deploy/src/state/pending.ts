/** Records on the server that a deploy or a rollback has begun, because one that dies early leaves no other trace. */

import { PENDING_LABEL } from '../model/labels.ts';
import type { Cluster } from './cluster.ts';
import { removeMarker, setMarker } from './markers.ts';

type Place = Pick<Cluster, 'name' | 'engine'>;

const markerName = (cluster: string) => `rollcall.pending.${cluster}`;

/** Marks the first deploy of an app, which has no release to return to. */
export const NO_RELEASE = 0;

/** The number of the release to return to; undefined if the last change has finished. */
export function pendingRelease({ name, all }: Pick<Cluster, 'name' | 'all'>): number | undefined {
  const label = all.find((each) => each.name === markerName(name))?.labels[PENDING_LABEL];
  return label === undefined ? undefined : Number(label);
}

/** @param release the one that `rollcall rollback` should reach if this command dies */
export async function markPending(cluster: Cluster, release: number): Promise<void> {
  const before = pendingRelease(cluster);
  if (before === release) return;
  if (before !== undefined) await clearPending(cluster);
  await setMarker(markerName(cluster.name), { [PENDING_LABEL]: String(release) }, cluster);
}

export async function clearPending(place: Place): Promise<void> {
  await removeMarker(markerName(place.name), place);
}
