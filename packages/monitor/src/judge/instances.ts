/** Presents the nodes and containers of all kinds of services in one way. */
import { isBackend } from '@rollcall/membership';
import type { Observation, SeenContainer, SeenNode } from '../observe/observation.ts';
import { containersOf, type Expected, type NodeService, type PlainService } from '../protocol.ts';
import type { State } from '../state.ts';
import { MINUTE } from './finding.ts';

const LONGEST_SCRIPT = 10 * MINUTE;
/** A script may fail once, and succeed when Docker restarts it. */
const SCRIPT_STARTS_MAX = 2;

export interface Instance {
  readonly name: string;
  /** `drained` includes a script that has finished. */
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
  if (wanted.kind === 'worker') for (const { name } of anonymous(expected, seen)) states.set(name, 'unknown');
  return [...states].map(([name, state]) => ({ name, state }));
}

function stateOf({ tags, report }: SeenNode): Instance['state'] {
  if (isBackend(tags))
    return ({ ready: 'up', starting: 'failing', draining: 'drained' } as const)[tags.state];
  if (!report) return 'unknown';
  if (report.isDrained) return 'drained';
  return report.isReady === false ? 'failing' : 'up';
}

/** Workers without a report that were started after the last command. They could belong to any worker, but jobs keep their names. */
function anonymous({ services }: Expected, { nodes }: Observation): SeenNode[] {
  const named = services.flatMap((each) => ('nodes' in each ? each.nodes : []));
  return nodes.filter(({ name, tags, report }) => tags.role === 'app' && !report && !named.includes(name));
}

/** A container's ports and command do not show whether it is a server, because it may inherit them from its image. */
export function classifyContainers(
  { expected, servers, lasting }: State,
  { containers }: Observation,
): Pick<State, 'servers' | 'lasting'> {
  const ids = containersOf(expected).map(({ id }) => id);
  return {
    servers: ids.filter((id) => servers.includes(id) || containers.get(id)?.state === 'responding'),
    lasting: ids.filter((id) => lasting.includes(id) || isLasting(containers.get(id))),
  };
}

function isLasting(seen: SeenContainer | undefined): boolean {
  return seen !== undefined && (seen.uptime > LONGEST_SCRIPT || seen.starts > SCRIPT_STARTS_MAX);
}

export function containerInstances(
  { containers, mayFinish }: PlainService,
  { servers, lasting }: State,
  seen: Observation,
): Instance[] {
  return containers.map(({ id, name }) => {
    const isServer = servers.includes(id);
    const states = {
      responding: 'up',
      running: isServer ? 'failing' : 'up',
      stopped: mayFinish && !isServer && !lasting.includes(id) ? 'drained' : 'stopped',
      unknown: 'unknown',
    } as const;
    return { name, state: states[seen.containers.get(id)?.state ?? 'unknown'] };
  });
}
