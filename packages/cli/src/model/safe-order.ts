import { type FoundContainer, isLive } from './container.ts';
import type { Mount } from './mounts.ts';
import type { Order } from './order.ts';

/**
 * The writable mounts that no other running node of the service has. An app may rely on being alone there, as a
 * database does, so the node has to stop before its successor starts.
 *
 * @param nodes all nodes of the service
 */
function exclusiveMounts(node: FoundContainer, nodes: readonly FoundContainer[]): Mount[] {
  const peers = nodes.filter((each) => each.slot !== node.slot && isLive(each));
  const shared = new Set(peers.flatMap(({ mounts }) => mounts.map(({ source }) => source)));
  return node.mounts.filter(({ source, isWritable }) => isWritable && !shared.has(source));
}

/** The order that is safe for replacing the `old` ones among the nodes of a service, unless their file sets one. */
export function safeOrder(old: readonly FoundContainer[], nodes: readonly FoundContainer[]): Order {
  const configured = old.find(({ spec }) => spec?.extras?.updateOrder)?.spec?.extras?.updateOrder;
  if (configured) return configured;
  return old.some((each) => exclusiveMounts(each, nodes).length > 0) ? 'stop-first' : 'start-first';
}
