import type { Balancer, ClusterNode } from '@rollcall/testkit';
import type { JoinLogs } from './account/stages.ts';
import type { Window } from './account/window.ts';

/** Reads how each joining node entered rotation. This takes time, so call it after the load has stopped. */
export async function joinLogsOf(
  windows: readonly Window[],
  nodes: readonly ClusterNode[],
  balancers: readonly Balancer[],
): Promise<JoinLogs[]> {
  const balancerLogs = await Promise.all(balancers.map(({ container }) => container.logsJson('handler')));
  const joins: JoinLogs[] = [];
  for (const join of windows.filter(({ what }) => what === 'join')) {
    const container = nodes.find(({ name }) => name === join.node)?.container;
    if (!container) continue;
    const startedAt = Date.parse((await container.inspect()).State.StartedAt);
    joins.push({ join, startedAt, log: await container.logsJson('handler'), balancerLogs });
  }
  return joins;
}
