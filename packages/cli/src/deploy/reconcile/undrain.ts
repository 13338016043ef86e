import { isDrained, readStatus, setDrained } from '../../cluster/node-status.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { groupBySlot, serviceNodes } from '../../model/nodes.ts';
import type { DeployContext } from '../context.ts';
import { all } from './all.ts';
import type { DesiredNodes } from './plan-nodes.ts';

/**
 * Undrains the nodes that an interrupted rollout has drained, and that have to serve again. This precedes all steps,
 * because without its successor such a node looks like one that the user has drained.
 */
export async function undrainPredecessors(
  services: readonly DesiredNodes[],
  containers: readonly FoundContainer[],
  { engine, progress }: DeployContext,
): Promise<void> {
  const needed = services.flatMap((desired) =>
    groupBySlot(serviceNodes(containers, desired.service)).flatMap(({ first, more }) => {
      const live = more.length > 0 ? [first, ...more].filter(isLive) : [];
      return live.filter(
        (each) => live.length === 1 || !desired.replace || differences(each, desired).length === 0,
      );
    }),
  );
  await all(needed, async (container) => {
    if (!isDrained(await readStatus(engine, container))) return;
    await setDrained(engine, container, false);
    progress.done(container.node, 'undrained');
  });
}
