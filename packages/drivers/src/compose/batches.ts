/** How the containers that Compose has created replace the old ones. */

import {
  all,
  type Batch,
  type DeployContext,
  type FoundContainer,
  isAnonymous,
  type Mount,
  type Order,
  refreshed,
} from '@rollcall/deploy';
import type { ServicePlan } from './plan.ts';

export const WHY = 'definition or image changed';

/** A service that has changed, and how it is replaced. */
export interface Rollout extends ServicePlan {
  readonly order: Order;
  /** Its new containers, which have not been started. */
  readonly created: readonly FoundContainer[];
}

/** Gives each new container the anonymous volumes of the old one at the same position, as `docker compose up` does. */
export async function withInheritedVolumes(rollout: Rollout, context: DeployContext): Promise<Rollout> {
  const created = await all(rollout.created, async (container) => {
    const volumes = inherited(container, rollout.old[rollout.created.indexOf(container)]);
    if (context.renewsVolumes || volumes.length === 0) return container;
    return (
      (
        await refreshed([{ ...container, id: await context.engine.remount(container.id, volumes) }], context)
      )[0] ?? container
    );
  });
  return { ...rollout, created };
}

/** The old container's anonymous volumes at the paths where the new one has an anonymous volume, too. */
export function inherited(
  container: Pick<FoundContainer, 'mounts'>,
  old: FoundContainer | undefined,
): Mount[] {
  const paths = container.mounts.filter(isAnonymous).map(({ path }) => path);
  return old?.mounts.filter((mount) => isAnonymous(mount) && paths.includes(mount.path)) ?? [];
}

/** One batch for all services that start first, then one for each container that has to stop first. */
export function planBatches(rollouts: readonly Rollout[]): Batch[] {
  const together = rollouts.filter(({ order }) => order === 'start-first');
  const current = together.flatMap((rollout) => rollout.current);
  const first: Batch = {
    create: [],
    start: [...current, ...together.flatMap(({ created }) => created)],
    old: together.flatMap(({ old }) => old),
    why: WHY,
    order: 'start-first',
    ...(current.length === 0 && { isNew: true }),
  };
  const oneByOne = rollouts
    .filter(({ order }) => order === 'stop-first')
    .flatMap(({ old, created }) =>
      old.map((container, index): Batch => {
        const start = created.slice(index, index + 1);
        return { create: [], start, old: [container], why: WHY, order: 'stop-first', isNew: true };
      }),
    );
  return [...(together.length > 0 ? [first] : []), ...oneByOne];
}
