import type { Order } from '../support/order.ts';
import { type FoundContainer, isLive, type Spec } from './container.ts';
import type { Mount } from './mounts.ts';
import { hasSchedule } from './schedule.ts';

/**
 * The writable mounts that no other running node of the service has. An app may rely on being alone there, as a
 * database does, so the node has to stop before its successor starts.
 *
 * @param nodes all nodes of the service
 */
export function exclusiveMounts(node: FoundContainer, nodes: readonly FoundContainer[]): Mount[] {
  const peers = nodes.filter((each) => each.slot !== node.slot && isLive(each));
  const shared = new Set(peers.flatMap(({ mounts }) => mounts.map(({ source }) => source)));
  return node.mounts.filter(({ source, isWritable }) => isWritable && !shared.has(source));
}

/**
 * The order that is safe for replacing the `old` ones among the nodes of a service. Nodes overlap on an exclusive mount
 * only if the files of both releases allow it.
 *
 * @param next the spec of their successors, if it differs
 */
export function safeOrder(
  old: readonly FoundContainer[],
  nodes: readonly FoundContainer[],
  next?: Partial<Pick<Spec, 'env' | 'extras'>>,
): Order {
  const specs = [...old.map(({ spec }) => spec), ...(next ? [next] : [])];
  const configured = specs.map((spec) => spec?.extras?.updateOrder);
  if (configured.includes('stop-first')) return 'stop-first';
  if (configured.every((order) => order === 'start-first')) return 'start-first';
  // The nodes of a job take turns by themselves.
  if (specs.every(hasSchedule)) return 'start-first';
  return old.some((each) => exclusiveMounts(each, nodes).length > 0) ? 'stop-first' : 'start-first';
}
