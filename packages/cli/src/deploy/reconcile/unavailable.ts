import type { Cluster } from '../../cluster/cluster.ts';
import { isDrained, readStatuses } from '../../cluster/node-status.ts';
import { isLive } from '../../model/container.ts';
import { serviceNodes } from '../../model/nodes.ts';
import type { DesiredNodes } from './plan-nodes.ts';

/** Finds the paused, drained and unhealthy nodes of a service that is being scaled down. */
export async function withUnavailable(
  desired: DesiredNodes,
  { engine, containers }: Pick<Cluster, 'engine' | 'containers'>,
): Promise<DesiredNodes> {
  const live = serviceNodes(containers, desired.service).filter(isLive);
  if (desired.count === 0 || live.length <= desired.count) return desired;
  const statuses = await readStatuses(engine, live);
  const unavailable = live.filter(({ node, state }) => {
    const status = statuses.get(node);
    return state === 'paused' || isDrained(status) || status?.problem !== undefined;
  });
  return { ...desired, unavailable: new Set(unavailable.map(({ node }) => node)) };
}
