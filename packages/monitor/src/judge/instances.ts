/** Presents the nodes and containers of all kinds of services in one way. */
import { isBackend } from '@rollcall/membership';
import type { Observation, SeenNode } from '../observe/observation.ts';
import type { Expected, NodeService, PlainService } from '../protocol.ts';

export interface Instance {
  readonly name: string;
  readonly state: 'up' | 'failing' | 'stopped' | 'drained' | 'unknown';
}

export function nodesOf({ service, nodes }: NodeService, seen: Observation): SeenNode[] {
  return seen.nodes.filter((node) => {
    const own = serviceOf(node);
    return own === undefined ? nodes.includes(node.name) : own === service;
  });
}

function serviceOf({ tags, report }: SeenNode): string | undefined {
  return isBackend(tags) ? tags.service : report?.service;
}

export function nodeInstances(wanted: NodeService, expected: Expected, seen: Observation): Instance[] {
  const states = new Map(nodesOf(wanted, seen).map((node) => [node.name, stateOf(node)]));
  // The balancers know best: they may reach a node that gossip has lost, or fail to reach one that is ready.
  const servers = seen.nodes
    .flatMap(({ state }) => state?.servers ?? [])
    .filter(({ service }) => service === wanted.service);
  for (const { node } of servers) if (states.get(node) === 'up') states.set(node, 'failing');
  for (const { node, state, up } of servers) if (up && state === 'ready') states.set(node, 'up');
  if (wanted.kind !== 'service')
    for (const { name } of anonymous(expected, seen)) states.set(name, 'unknown');
  return [...states].map(([name, state]) => ({ name, state }));
}

function stateOf({ tags, report }: SeenNode): Instance['state'] {
  if (isBackend(tags))
    return ({ ready: 'up', starting: 'failing', draining: 'drained' } as const)[tags.state];
  if (!report) return 'unknown';
  if (report.isDrained) return 'drained';
  return report.isReady === false ? 'failing' : 'up';
}

/** Workers without a report that were started after the last command. They could belong to any service. */
function anonymous({ services }: Expected, { nodes }: Observation): SeenNode[] {
  const named = services.flatMap((each) => ('nodes' in each ? each.nodes : []));
  return nodes.filter(({ name, tags, report }) => tags.role === 'app' && !report && !named.includes(name));
}

/** @param servers the IDs of the containers that have responded before. Others may only inherit a port from their image. */
export function containerInstances(
  { containers }: PlainService,
  servers: readonly string[],
  seen: Observation,
): Instance[] {
  return containers.map(({ id, name }) => {
    const state = seen.containers.get(id)?.state ?? 'unknown';
    if (state === 'running') return { name, state: servers.includes(id) ? 'failing' : 'up' };
    return { name, state: state === 'responding' ? 'up' : state };
  });
}
