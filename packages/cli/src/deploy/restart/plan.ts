import { type DesiredContainer, type FoundContainer, isScalable } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { CliError } from '../../model/errors.ts';
import { msg, suggest } from '../../model/message.ts';
import { freeNames, prefixOf } from '../../model/names.ts';
import { groupBySlot, serviceNodes } from '../../model/nodes.ts';
import { safeOrder } from '../../model/safe-order.ts';
import { inBatches, type Pacing, withCanary } from '../reconcile/batches.ts';
import type { Batch, Step } from '../reconcile/steps.ts';

const WHY = 'restarted';

/**
 * Returns the steps that replace nodes by copies of themselves. Unlike a restart in place, that keeps a service with a
 * single node available, and can be rolled back.
 *
 * @param all all nodes of the cluster
 * @throws CliError `NOT_READY` if an interrupted deploy has left two releases in a node's slot
 */
export function planRestart(
  nodes: readonly FoundContainer[],
  all: readonly FoundContainer[],
  pacing: Pacing,
): Step[] {
  const taken = new Set(all.map(({ node }) => node));
  const services = new Set(nodes.filter(isScalable).flatMap(({ service }) => service ?? []));
  const rolling = [...services].map((service): Step => {
    const batches = serviceBatches(nodes, serviceNodes(all, service), taken, pacing);
    return { do: 'replace', batches };
  });
  const inPlace = nodes
    .filter((node) => !isScalable(node))
    .map((node): Step => {
      return { do: 'replace in place', replacements: [{ old: [node], by: copyOf(node, []) }], why: WHY };
    });
  return [...rolling, ...inPlace];
}

/** @param taken receives the names of the new nodes */
function serviceBatches(
  restarted: readonly FoundContainer[],
  peers: readonly FoundContainer[],
  taken: Set<string>,
  { atATime, order }: Pacing,
): Batch[] {
  const slots = groupBySlot(peers).filter(({ first }) => restarted.some(({ slot }) => slot === first.slot));
  const pacing = { atATime, order: order ?? safeOrder(peers, peers) };
  const spec = slots[0]?.first.spec;
  const batches = inBatches(slots, pacing, spec).map((group): Batch => {
    const create = group.map(({ first, more }) => {
      const [node = ''] = freeNames(prefixOf(first.node), 1, taken);
      taken.add(node);
      return { ...copyOf(first, more), node };
    });
    const old = group.flatMap(({ first, more }) => [first, ...more]);
    return { create, start: [], old, why: WHY, order: order ?? safeOrder(old, peers) };
  });
  return withCanary(batches, pacing, spec);
}

/** @param others the other containers in its slot */
function copyOf(container: FoundContainer, others: readonly FoundContainer[]): DesiredContainer {
  const { node, role, spec, imageId, slot } = container;
  if (spec && others.every((other) => differences(other, { spec, imageId }).length === 0)) {
    return { node, role, spec, imageId, slot };
  }
  const reason = spec ? 'its deploy was interrupted' : 'its label is unreadable';
  throw new CliError('NOT_READY', `${node} cannot be restarted, because ${reason}`, {
    advice: msg`Run ${suggest('deploy')} first.`,
  });
}
