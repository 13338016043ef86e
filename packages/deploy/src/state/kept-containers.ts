/** Finds and removes a cluster's kept containers. */

import { isRecoverable } from '../model/errors.ts';
import { isExpired, type KeptContainer, parseKeptRecord } from '../model/kept-containers.ts';
import { labeledContainers } from '../model/labels.ts';
import { all } from '../support/async.ts';
import type { Progress } from '../support/progress.ts';
import type { Cluster } from './cluster.ts';

type Place = Pick<Cluster, 'name' | 'engine'>;

/** @returns the newest first */
export async function readKeptContainers({ name, engine }: Place): Promise<KeptContainer[]> {
  const found = labeledContainers(name, (await engine.files?.kept(name)) ?? []);
  const kept = await all(
    found.filter(({ role, spec }) => role !== 'balancer' && !spec?.isBuiltIn),
    async (container) => ({
      ...container,
      ...(parseKeptRecord(container.name) ?? {
        release: container.spec?.release ?? 0,
        keptAt: (await engine.life(container.id)).endedAt ?? container.createdAt,
        bytes: undefined,
      }),
    }),
  );
  return kept.sort((a, b) => b.keptAt.getTime() - a.keptAt.getTime());
}

/** Those that Rollcall has kept and may remove, which excludes a scheduler's tasks. */
export async function readRemovable(place: Place): Promise<KeptContainer[]> {
  return (await readKeptContainers(place)).filter(({ bytes }) => bytes !== undefined);
}

export async function removeKeptContainers(
  place: Place,
  select: (kept: readonly KeptContainer[]) => readonly KeptContainer[],
): Promise<void> {
  await all(select(await readRemovable(place)), ({ id }) => place.engine.remove(id));
}

/** Removes the containers whose releases have left the history. A failure is only a warning. */
export async function expireKeptContainers(
  place: Place,
  releases: readonly { readonly number: number }[],
  progress?: Progress,
): Promise<void> {
  const numbers = releases.map(({ number }) => number);
  await removeKeptContainers(place, (kept) => kept.filter((each) => isExpired(each, numbers))).catch(
    (error: unknown) => {
      if (!isRecoverable(error)) throw error;
      progress?.warn(`could not remove the kept containers of earlier releases: ${error.message}`);
    },
  );
}

/** The engine does not delete a volume while a container mounts it. */
export function mounting(kept: readonly KeptContainer[], volumes: readonly string[]): KeptContainer[] {
  return kept.filter(({ mounts }) => mounts.some(({ source }) => volumes.includes(source)));
}
