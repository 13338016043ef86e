import { undrainInterrupted } from '../execute/displace.ts';
import { call, type Part, removal, type Step } from '../execute/steps.ts';
import { type DesiredContainer, type FoundContainer, isLive, isPlaceholder } from '../model/container.ts';
import { differences } from '../model/differences.ts';
import { isAnonymous } from '../model/mounts.ts';
import { byNumber, type Names } from '../model/names.ts';
import { currentPrefix, groupBySlot, type Slot } from '../model/nodes.ts';
import { safeOrder } from '../model/safe-order.ts';
import { hasSchedule } from '../model/schedule.ts';
import { UNRESOLVED, type Workload } from '../state/workload.ts';
import { type Batch, inBatches, withCanary } from './batches.ts';
import { whyOutdated } from './changes.ts';
import type { Observed } from './observed.ts';

/** The replacements run after the containers of `Part` have started, and before its last steps. */
export interface NodesPart extends Part {
  readonly batches: readonly Batch[];
}

/** A node and its predecessors, of which an interrupted update may leave several. */
interface Succession {
  readonly old: readonly FoundContainer[];
  readonly by: DesiredContainer;
}

/**
 * Plans the nodes of one service. A successor gets a new name, and starts in the order that is safe for its volumes.
 * Scaling down first removes the nodes that serve no requests.
 */
export function planNodes(
  workload: Workload,
  found: readonly FoundContainer[],
  names: Names,
  { unavailable, finishing }: Pick<Observed, 'unavailable' | 'finishing'>,
): NodesPart {
  const { service, count, spec, imageId = UNRESOLVED, strategy = {} } = workload;
  const { prefix = currentPrefix(found, service) } = workload;
  const newNode = (): DesiredContainer => ({ node: names.take(prefix), role: 'backend', spec, imageId });
  const orderFor = (old: readonly FoundContainer[]) => strategy.order ?? safeOrder(old, found, spec);
  // A stop cannot be reverted, and a new worker takes jobs at once.
  const isSpent = (each: FoundContainer) => finishing.has(each.node) && orderFor([each]) === 'start-first';
  const isCurrent = (each: FoundContainer) => !isSpent(each) && whyOutdated(each, workload).length === 0;
  if (count === 0) {
    const after = planNoNodes(found, found.filter(isCurrent), newNode);
    return { before: [], create: [], start: [], batches: [], after };
  }
  // After an interrupted update, the up-to-date node keeps the slot. The others are removed once it is ready.
  const inOrder = found.toSorted(
    (a, b) =>
      Number(isCurrent(b)) - Number(isCurrent(a)) ||
      Number(isSpent(a)) - Number(isSpent(b)) ||
      liveFirst(a, b),
  );
  const slots = groupBySlot(inOrder);
  const isServing = ({ first }: Slot) => isLive(first) && !unavailable.has(first.node);
  const current = slots
    .filter(({ first }) => isCurrent(first))
    .sort((a, b) => Number(isServing(b)) - Number(isServing(a)));
  // A node that does not run is replaced, not just removed, when its successor has to inherit its volumes.
  const outdated = slots.filter(
    ({ first }) =>
      !isCurrent(first) && (isLive(first) || first.mounts.some(isAnonymous) || hasSchedule(first.spec)),
  );
  const staying = current.slice(0, count);
  // Going back to a stopped node is a replacement, too, if it must not run alongside the one that took its slot.
  const mustStopFirst = ({ first, more }: Slot) =>
    !isLive(first) && more.some(isLive) && orderFor(more) === 'stop-first';
  const unverified = staying.filter((slot) => isUnverified(slot) || mustStopFirst(slot));
  const settled = staying.filter((slot) => !unverified.includes(slot));

  const kept = [
    ...[...current, ...outdated].map(({ first }) => first),
    ...unverified.flatMap(({ more }) => more),
  ];
  const dead = found.filter((each) => !isLive(each) && !kept.includes(each));
  names.release(dead);
  const created = Array.from({ length: count - staying.length }, newNode);
  const additional = created.slice(0, Math.max(0, created.length - outdated.length));
  const successors = created.slice(additional.length);
  const replace = successors.flatMap((by, index): Succession[] => {
    const slot = outdated[index];
    return slot ? [{ old: liveMembers(slot), by: { ...by, slot: slot.first.slot } }] : [];
  });
  const order = orderFor(replace.flatMap(({ old }) => old));
  const groups = inBatches(replace, { ...strategy, order }, spec);
  const ordered = (batch: Omit<Batch, 'order'>): Batch => ({ ...batch, order: orderFor(batch.old) });
  const batches = [
    ...verificationBatch(unverified).map(ordered),
    ...withCanary(groups.map(rollingBatch).map(ordered), strategy, spec),
  ];
  const surplus = [...outdated.slice(successors.length), ...current.slice(count)];
  const replaced = settled.flatMap(({ more }) => more.filter(isLive));
  return {
    before: [...undrain(slots, isCurrent), ...removal(dead, 'stopped and outdated')],
    create: additional,
    // A node must be ready before its predecessors are removed, even if it is already running.
    start: settled.flatMap(({ first, more }) => (isLive(first) && !more.some(isLive) ? [] : [first])),
    batches,
    after: [...removal(surplus.flatMap(liveMembers), 'scaled down'), ...removal(replaced, 'replaced')],
  };
}

/** Returns the slot's first node in any state, and its other running nodes. */
function liveMembers({ first, more }: Slot): FoundContainer[] {
  return [first, ...more.filter(isLive)];
}

/** Whether an update was interrupted in this slot, which leaves a first node that is newer than the others. */
function isUnverified({ first, more }: Slot): boolean {
  return more.length > 0 && more.every(({ createdAt }) => createdAt < first.createdAt);
}

/** These nodes already exist, so they are verified in one batch. */
function verificationBatch(unverified: readonly Slot[]): Omit<Batch, 'order'>[] {
  const start = unverified.map(({ first }) => first);
  const old = unverified.flatMap(({ more }) => more);
  return start.length > 0 ? [{ create: [], start, old, why: 'replaced' }] : [];
}

function rollingBatch(group: readonly Succession[]): Omit<Batch, 'order'> {
  return {
    create: group.map(({ by }) => by),
    start: [],
    old: group.flatMap(({ old }) => old),
    // Others in the same slot go along with the first.
    why:
      [...new Set(group.flatMap(({ old: [first], by }) => (first ? differences(first, by) : [])))].join(
        '; ',
      ) || 'renamed',
  };
}

/** An interrupted rollout may have drained nodes that have to serve again. */
function undrain(slots: readonly Slot[], isCurrent: (node: FoundContainer) => boolean): Step[] {
  const needed = slots.flatMap(({ first, more }) => {
    const live = more.length > 0 ? [first, ...more].filter(isLive) : [];
    return live.filter((each) => live.length === 1 || isCurrent(each));
  });
  return needed.length > 0
    ? [{ operations: [call('undrain', (context) => undrainInterrupted(needed, context))] }]
    : [];
}

function planNoNodes(
  found: readonly FoundContainer[],
  current: readonly FoundContainer[],
  newNode: () => DesiredContainer,
): Step[] {
  const existing = current.find(isPlaceholder);
  const removing = removal(
    found.filter((each) => each !== existing),
    'scaled to 0',
  );
  if (existing) return removing;
  // It is created before the nodes go, so that an interruption never loses the spec or the volumes.
  const [newest] = found.toSorted((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
  const placeholder = { ...newNode(), ...(newest && { slot: newest.slot }), isPlaceholder: true as const };
  return [{ operations: [{ do: 'create', containers: [placeholder] }] }, ...removing];
}

function liveFirst(a: FoundContainer, b: FoundContainer): number {
  return Number(isLive(b)) - Number(isLive(a)) || byNumber(a.node, b.node);
}
