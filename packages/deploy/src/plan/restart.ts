import type { ServiceChange } from '../execute/change.ts';
import { stopAndStart } from '../execute/containers.ts';
import { announced, call, type Step } from '../execute/steps.ts';
import { type DesiredContainer, type FoundContainer, isScalable } from '../model/container.ts';
import { differences } from '../model/differences.ts';
import { CliError } from '../model/errors.ts';
import { balancerName, type Names, prefixOf } from '../model/names.ts';
import { groupBySlot } from '../model/nodes.ts';
import { safeOrder } from '../model/safe-order.ts';
import { containersOf, type Strategy, serviceKeys } from '../state/workload.ts';
import { msg, suggest } from '../support/message.ts';
import { removeIdleStandIn, replaceInPlace } from './balancers.ts';
import { type Batch, inBatches, RESTARTED, withCanary } from './batches.ts';
import { countOf } from './changes.ts';
import type { Planning } from './planning.ts';
import { replacement } from './replacement.ts';

export function planRestart(planning: Planning): Step[] {
  if (!planning.desired.restart) return [];
  const { containers, dependents = [], strategy } = planning.desired.restart;
  return [containers, dependents].flatMap((each) => restartSteps(each, strategy, planning));
}

/**
 * Replaces nodes by copies of themselves. Unlike a restart in place, that keeps a service with a single node available,
 * and can be rolled back. A plain container stops and starts.
 *
 * @throws CliError `NOT_READY` if an interrupted deploy has left two releases in a node's slot
 */
export function restartSteps(
  containers: readonly FoundContainer[],
  strategy: Strategy,
  { observed, scheduler, names, watchMs }: Planning,
): Step[] {
  const scheduled = containers.filter((each) => scheduler?.owns(each));
  const own = containers.filter((each) => !scheduled.includes(each));
  const rolling = serviceKeys(own.filter(isScalable)).flatMap((key) => {
    const restarted = containersOf(key, own);
    const batches = serviceBatches(restarted, containersOf(key, observed.containers), names, strategy);
    return announced(restartChanges(restarted), replacement(batches, watchMs));
  });
  const inPlace = own.filter((each) => !isScalable(each) && each.role !== 'plain');
  const plain = own.filter(({ role }) => role === 'plain');
  return [
    ...(scheduler && scheduled.length > 0
      ? announced(restartChanges(scheduled), scheduler.restart(scheduled, strategy))
      : []),
    ...(inPlace.some(({ node }) => node === balancerName(0)) ? removeIdleStandIn(observed) : []),
    ...rolling,
    ...inPlace.flatMap((old) => replaceInPlace([{ old, by: copyOf(old, []) }], observed)),
    ...plain.map(
      (container): Step => ({
        changes: restartChanges([container]),
        operations: [
          call('restart', (context) => stopAndStart(container, context)),
          { do: 'await plain', container, mustBeHealthy: false },
        ],
      }),
    ),
  ];
}

function restartChanges(containers: readonly FoundContainer[]): ServiceChange[] {
  return serviceKeys(containers).map((key) => {
    const count = countOf(containersOf(key, containers));
    return { kind: 'service', ...key, action: 'restart', reasons: [], countBefore: count, count };
  });
}

function serviceBatches(
  restarted: readonly FoundContainer[],
  peers: readonly FoundContainer[],
  names: Names,
  { atATime, order }: Strategy,
): Batch[] {
  const slots = groupBySlot(peers).filter(({ first }) => restarted.some(({ slot }) => slot === first.slot));
  const strategy = { atATime, order: order ?? safeOrder(peers, peers) };
  const spec = slots[0]?.first.spec;
  const batches = inBatches(slots, strategy, spec).map((group): Batch => {
    const create = group.map(({ first, more }) => ({
      ...copyOf(first, more),
      node: names.take(prefixOf(first.node)),
    }));
    const old = group.flatMap(({ first, more }) => [first, ...more]);
    return { create, start: [], old, why: RESTARTED, order: order ?? safeOrder(old, peers) };
  });
  return withCanary(batches, strategy, spec);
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
