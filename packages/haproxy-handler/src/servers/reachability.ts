import type { HaproxyState } from '../haproxy/state.ts';
import { endpoint, keyOf, type RegisteredServer, type Server } from '../server.ts';
import type { ReachabilityOfNodes } from './node-connections.ts';

const HUNG = 'HUNG:';

/** Whether a server is up, according to this balancer's connections and HAProxy's checks; undefined when neither knows. */
export type IsUp = (server: Pick<Server, 'backend' | 'name'>) => boolean | undefined;

/** @param current undefined while HAProxy does not respond */
export function isUpBy(nodes: ReachabilityOfNodes, current: HaproxyState | undefined): IsUp {
  return (server) => {
    const state = nodes.of(server.name)?.state;
    if (state === 'unreachable' || state === 'hung') return false;
    const known = current?.servers.get(keyOf(server));
    // HAProxy runs no health checks on a server in maintenance.
    return known?.mode === 'ready' ? known.up : undefined;
  };
}

/**
 * The desired servers: only nodes that this balancer reaches get requests. A server that is already in rotation stays
 * there until its first check, and a hung or blocked one stays if its backend has no other.
 *
 * @param instances the instance of each node that HAProxy's server belongs to
 */
export function onlyReachable(
  servers: readonly RegisteredServer[],
  nodes: ReachabilityOfNodes,
  current: HaproxyState | undefined,
  instances: ReadonlyMap<string, string>,
): readonly RegisteredServer[] {
  const isUp = isUpBy(nodes, current);
  const hasOther = ({ backend }: Server) =>
    servers.some(
      (other) =>
        other.backend === backend &&
        nodes.of(other.name)?.state === 'reachable' &&
        other.mode === 'ready' &&
        isUp(other) !== false,
    );
  return servers.map((server) => {
    if (server.mode !== 'ready') return server;
    const found = nodes.of(server.name);
    if (found?.state === 'reachable') return server;
    if ((found?.state === 'hung' || found?.state === 'blocked') && !hasOther(server)) return server;
    // Without an HTTP check, the app has not promised to respond in time. With this weight, it keeps its sticky sessions.
    if (found?.state === 'blocked' && found.blockage.check === 'tcp')
      return { ...server, weight: 0, cause: found.why };
    if (found && 'why' in found) return { ...server, mode: 'maint', cause: found.why };
    const known = current?.servers.get(keyOf(server));
    const isServing = known?.mode === 'ready' && endpoint(known) === endpoint(server);
    if (isServing && instances.get(server.name) === server.boot) return server;
    return { ...server, mode: 'maint', cause: 'has not been reached yet' };
  });
}

/**
 * Selects the servers whose requests in flight would wait for their timeout. An app that only refuses new connections
 * may still be completing its requests.
 */
export function unresponsive(
  servers: readonly RegisteredServer[],
  nodes: ReachabilityOfNodes,
): RegisteredServer[] {
  return servers.filter(({ name }) => {
    const found = nodes.of(name);
    return found?.state === 'hung' || (found?.state === 'unreachable' && found.isSilent);
  });
}

/**
 * The route map's entries for the unresponsive servers whose backend has another; see hung-nodes.lua in the image. The
 * entry of a node that was removed meanwhile stays until its last request has left and its server is deleted.
 */
export function hungEntries(
  desired: readonly Server[],
  candidates: readonly Server[],
  current: HaproxyState | undefined,
): [string, string][] {
  const hung = candidates.filter(({ backend, name }) => {
    const serving = desired.filter((each) => each.backend === backend && each.mode === 'ready');
    return serving.length > 0 && !serving.some((each) => each.name === name);
  });
  const removed = [...(current?.routeMap?.keys() ?? [])]
    .filter((key) => key.startsWith(HUNG))
    .map((key) => key.slice(HUNG.length))
    .filter((key) => current?.servers.has(key) && !desired.some((server) => keyOf(server) === key));
  return [...hung.map(keyOf), ...removed].map((key) => [`${HUNG}${key}`, 'on']);
}

/** The route map's entries for the connections whose requests a blocked app has not read, if another node can take them. */
export function unreadEntries(desired: readonly Server[], nodes: ReachabilityOfNodes): [string, string][] {
  return desired.flatMap((server) => {
    const found = server.mode === 'maint' ? nodes.of(server.name) : undefined;
    if (found?.state !== 'blocked') return [];
    if (!desired.some(({ backend, mode }) => backend === server.backend && mode === 'ready')) return [];
    return found.blockage.unread.map((port): [string, string] => [`UNREAD:${keyOf(server)}:${port}`, 'on']);
  });
}
