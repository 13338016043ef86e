import type { BackendsAndPorts } from '../haproxy/backends-and-ports.ts';
import type { BalancerState } from '../reconciliation/reconciler.ts';
import type { ReachabilityOfNodes } from '../servers/node-connections.ts';

export interface Preparation {
  readonly knowsMembers: boolean;
  readonly state: Pick<BalancerState, 'registered' | 'current' | 'problem'>;
  /** The backends and ports that the services need. */
  readonly needed: BackendsAndPorts;
  /** Those of them that HAProxy cannot run. */
  readonly unavailable: ReadonlyMap<string, string>;
  readonly nodes: Pick<ReachabilityOfNodes, 'of'>;
  readonly servesCertificates: boolean;
}

/** Returns what a new balancer still needs before it can serve clients; undefined if it is ready. */
export function missingToServe(preparation: Preparation): string | undefined {
  const { knowsMembers, state, needed, unavailable, nodes, servesCertificates } = preparation;
  if (!knowsMembers) return 'the members';
  if (state.problem !== undefined) return `the servers and routes: ${state.problem}`;
  const backend = [...needed].find((name) => !state.current?.configured.has(name) && !unavailable.has(name));
  if (backend !== undefined) return `the backend or port ${backend}`;
  const unknown = state.registered.find(
    ({ name, mode }) => mode === 'ready' && (nodes.of(name)?.state ?? 'unknown') === 'unknown',
  );
  if (unknown) return `a connection to ${unknown.name}`;
  return servesCertificates ? undefined : 'the certificates';
}

type Named = readonly { readonly name: string }[];

/** Whether no server is a member. On a Swarm, a balancer has its predecessor's servers even if it has failed to join. */
export function isAlone(servers: Named, members: Named = []): boolean {
  const names = new Set(members.map(({ name }) => name));
  return !servers.some(({ name }) => names.has(name));
}
