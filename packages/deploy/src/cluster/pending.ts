/**
 * Records on the server that a deploy or a rollback has begun, because one that dies early leaves no other trace. The
 * record is a container that never starts, so every snapshot includes it without another request.
 */

import { PENDING_LABEL } from '../model/labels.ts';
import type { Cluster } from './cluster.ts';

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
  await cluster.engine.reserve(markerName(cluster.name), { [PENDING_LABEL]: String(release) });
}

export async function clearPending({ name, engine }: Place): Promise<void> {
  await engine.remove(markerName(name));
}
