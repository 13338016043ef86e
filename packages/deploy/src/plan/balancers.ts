/** Balancers and sidecars keep their names, because users address a balancer by its name, and an app has one address. */

import type { BalancerChange, Change } from '../execute/change.ts';
import { removeUnusedHolders } from '../execute/holders.ts';
import { dismissStandIn, isStandIn, noteServing, reinstate, vacate } from '../execute/in-place.ts';
import { call, type Operation, type Part, removal, type Step } from '../execute/steps.ts';
import {
  type DesiredContainer,
  type FoundContainer,
  isLive,
  isOpen,
  type Spec,
  samePublished,
} from '../model/container.ts';
import { differences } from '../model/differences.ts';
import { balancerName, STAND_IN } from '../model/names.ts';
import { addressOf, hostPorts } from '../model/port-holders.ts';
import { RESTARTED } from './batches.ts';
import type { Observed } from './observed.ts';

const FIRST = balancerName(0);
const closePorts = call('close unused ports', removeUnusedHolders);

export interface InPlace {
  readonly old: FoundContainer;
  readonly by: DesiredContainer;
}

export function planBalancers(desired: readonly DesiredContainer[], observed: Observed): Part {
  const found = observed.containers.filter(({ role }) => role === 'balancer');
  const create: DesiredContainer[] = [];
  const start: FoundContainer[] = [];
  const replace: InPlace[] = [];
  for (const by of desired) {
    const old = found.find(({ node }) => node === by.node);
    if (!old) create.push(by);
    else if (differences(old, by).length > 0) replace.push({ old, by });
    else if (!isOpen(old)) start.push(old);
  }
  const surplus = found.filter(({ node }) => !desired.some((each) => each.node === node));
  const standIn = surplus.filter(({ node }) => node === STAND_IN);
  const others = surplus.filter(({ node }) => node !== STAND_IN);
  // A stand-in keeps serving until the first balancer is back. A replacement of that removes it by itself.
  const replacesFirst = replace.some(({ by }) => by.node === FIRST);
  const isServed = found.some((each) => each.node === FIRST && isOpen(each));
  const awaitFirst: Step[] = observed.isStoodIn ? [{ operations: [{ do: 'await', nodes: [FIRST] }] }] : [];
  const handBack = replacesFirst ? [] : [...awaitFirst, ...removeBalancers(standIn, LEFT_OVER)];
  const changes = [
    ...create.map((each) => balancerChange('create', each)),
    ...start.map((each) => balancerChange('start', each)),
  ];
  return {
    changes,
    before: replacesFirst ? removeIdleStandIn(observed) : isServed ? handBack : [],
    create,
    start,
    always: changes.length > 0 ? [closePorts] : [],
    after: [
      ...(isServed ? [] : handBack),
      ...inGroups(replace).flatMap((group) => replaceInPlace(group, observed)),
      ...removeBalancers(others, 'scaled down'),
    ],
  };
}

const LEFT_OVER = 'left by an interrupted command';

/** Nodes are ready only when every balancer serves them, which a broken stand-in would never do. */
export function removeIdleStandIn({ containers, isStoodIn }: Observed): Step[] {
  return isStoodIn ? [] : removeBalancers(containers.filter(isStandIn), LEFT_OVER);
}

function removeBalancers(containers: readonly FoundContainer[], why: string): Step[] {
  const changes = containers.map((each) => balancerChange('remove', each));
  return removal(containers, why).map((step) => ({ ...step, changes, always: [closePorts] }));
}

/** One at a time so that the others keep serving, or all at once if ports move between them. */
function inGroups(all: readonly InPlace[]): (readonly InPlace[])[] {
  const portsMove = all.some(({ old, by }) => !samePublished(old.spec?.published, by.spec.published));
  return portsMove ? [all] : all.map((each) => [each]);
}

export function planSidecars(desired: readonly DesiredContainer[], observed: Observed): Step[] {
  return desired.flatMap((by) => {
    const old = observed.containers.find((each) => each.node === by.node && isLive(each));
    return old && differences(old, by).length > 0 ? replaceInPlace([{ old, by }], observed) : [];
  });
}

/**
 * Replaces containers under the same names, and waits until all nodes that were ready are ready again.
 *
 * A stand-in serves the ports of the first balancer meanwhile. It has the new configuration, so one that does not work
 * leaves the old balancer untouched.
 */
export function replaceInPlace(group: readonly InPlace[], observed: Observed): Step[] {
  const old = group.map((each) => each.old);
  const nodes = old.map(({ node }) => node);
  const why = [...new Set(group.flatMap((each) => differences(each.old, each.by)))].join('; ') || RESTARTED;
  const first = group.find(({ by }) => by.role === 'balancer' && by.node === FIRST);
  const ready: Operation = { do: 'await', nodes, withServing: true };
  const swap: Step = {
    operations: [
      call('vacate', (context) => vacate(old, why, context)),
      { do: 'start', create: group.map(({ by }) => by), start: [], closesGap: true },
      ready,
    ],
    rollback: {
      operations: [call('reinstate', (context) => reinstate(old, context)), ready],
      subject: nodes.join(', '),
      outcome: `${nodes.join(', ')} ${nodes.length === 1 ? 'was' : 'were'} rolled back.`,
    },
    cleanup: first
      ? [{ do: 'remove', containers: [{ node: STAND_IN }], why: `${FIRST} has taken over` }]
      : [],
    always: [...(first ? [call('dismiss stand-in', dismissStandIn)] : []), closePorts],
  };
  const noting: Step = { changes: group.map(inPlaceChange), operations: [call('note serving', noteServing)] };
  return [noting, ...(first ? standInFor(first, observed) : []), swap];
}

function standInFor({ old, by }: InPlace, { usesHolders, isStoodIn }: Observed): Step[] {
  const why = usesHolders ? whyPortsClose(old, by.spec) : 'its image is too old for port holders';
  const outlook = usesHolders && !old.heldPorts ? ' Later replacements keep them open.' : '';
  const warning = `the ports of ${old.node} will close for a few seconds, because ${why}.${outlook}`;
  const warnings = why && isLive(old) ? [call('notice', async ({ progress }) => progress.warn(warning))] : [];
  if (!usesHolders || isStoodIn) return [{ operations: warnings }];
  const standIn = { ...by, node: STAND_IN, slot: old.slot };
  return [
    {
      operations: [
        ...warnings,
        { do: 'start', create: [standIn], start: [] },
        { do: 'await', nodes: [STAND_IN], withServing: true },
      ],
      rollback: {
        operations: [{ do: 'remove', containers: [standIn], why: 'rollback' }, closePorts],
        outcome: `${FIRST} was not replaced, because its stand-in with the new configuration failed.`,
      },
      onInterrupt: [call('dismiss stand-in', dismissStandIn), closePorts],
    },
  ];
}

function inPlaceChange({ old, by }: InPlace): Change {
  const reasons = differences(old, by);
  const action = reasons.length > 0 ? 'replace' : 'restart';
  if (by.role !== 'balancer')
    return { kind: 'other', action, subject: by.node, details: ['sidecar', ...reasons] };
  return { ...balancerChange(action, by), reasons, closesPorts: whyPortsClose(old, by.spec) !== undefined };
}

function balancerChange(
  action: BalancerChange['action'],
  { node, spec }: Pick<FoundContainer, 'node' | 'spec'>,
): BalancerChange {
  return { kind: 'balancer', node, action, reasons: [], spec };
}

/** Why replacing a balancer closes its ports for a few seconds; undefined if it does not. */
function whyPortsClose({ heldPorts }: FoundContainer, { published }: Spec): string | undefined {
  if (!heldPorts) return 'it publishes them itself';
  const moved = (published ? hostPorts(published) : []).find((next) =>
    heldPorts.some((held) => held.port === next.port && addressOf(held) !== addressOf(next)),
  );
  return moved && `port ${moved.port} moves to ${moved.address}`;
}
