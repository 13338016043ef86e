import { type DesiredContainer, type FoundContainer, isLive, isPlaceholder } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { isAnonymous } from '../../model/mounts.ts';
import { byNumber, freeNames, isNumbered } from '../../model/names.ts';
import { groupBySlot, type Slot } from '../../model/nodes.ts';
import { safeOrder } from '../../model/safe-order.ts';
import { inBatches, type Pacing, withCanary } from './batches.ts';
import { type Batch, type Part, type Replacement, reason, remove, type Step } from './steps.ts';

/** The desired state of a service: a number of identical nodes. */
export interface DesiredNodes extends Pick<DesiredContainer, 'spec' | 'imageId'>, Pacing {
  readonly service: string;
  readonly count: number;
  readonly prefix: string;
  /** Whether outdated nodes are replaced. Otherwise only the number of nodes matters. */
  readonly replace: boolean;
  /** The running nodes that serve no requests. Scaling down removes them before those that do. */
  readonly unavailable?: ReadonlySet<string>;
}

type Named = Pick<DesiredContainer, 'node'>;

/**
 * The steps for the nodes of one service.
 *
 * @param others the containers whose names are taken: balancers, sidecars and the nodes of other services
 */
export function planNodes(
  found: readonly FoundContainer[],
  others: readonly Named[],
  desired: DesiredNodes,
): Part {
  const { count, prefix } = desired;
  const isCurrent = (each: FoundContainer) =>
    !desired.replace || (isNumbered(each.node, prefix) && differences(each, desired).length === 0);
  if (count === 0) return planNoNodes(found, found.filter(isCurrent), others, desired);

  // After an interrupted update, the up-to-date node keeps the slot. The others are removed once it is ready.
  const inOrder = found.toSorted((a, b) => Number(isCurrent(b)) - Number(isCurrent(a)) || liveFirst(a, b));
  const slots = groupBySlot(inOrder);
  const isServing = ({ first }: Slot) => isLive(first) && !desired.unavailable?.has(first.node);
  const current = slots
    .filter(({ first }) => isCurrent(first))
    .sort((a, b) => Number(isServing(b)) - Number(isServing(a)));
  // A node that does not run is replaced, not just removed, when its successor has to inherit its volumes.
  const outdated = slots.filter(
    ({ first }) => !isCurrent(first) && (isLive(first) || first.mounts.some(isAnonymous)),
  );
  const orderFor = (old: readonly FoundContainer[]) => desired.order ?? safeOrder(old, found, desired.spec);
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
  const remaining = found.filter((each) => !dead.includes(each));

  const created = newNodes(count - staying.length, [...remaining, ...others], desired);
  const additional = created.slice(0, Math.max(0, created.length - outdated.length));
  const successors = created.slice(additional.length);
  const replace = successors.flatMap((by, index): Replacement[] => {
    const slot = outdated[index];
    return slot ? [{ old: liveMembers(slot), by: { ...by, slot: slot.first.slot } }] : [];
  });
  const order = orderFor(replace.flatMap(({ old }) => old));
  const groups = inBatches(replace, { ...desired, order }, desired.spec);
  const ordered = (batch: Omit<Batch, 'order'>): Batch => ({ ...batch, order: orderFor(batch.old) });
  const batches = [
    ...verificationBatch(unverified).map(ordered),
    ...withCanary(groups.map(rollingBatch).map(ordered), desired, desired.spec),
  ];
  const surplus = [...outdated.slice(successors.length), ...current.slice(count)];
  const replaced = settled.flatMap(({ more }) => more.filter(isLive));
  return {
    before: remove(dead, 'stopped and outdated'),
    create: additional,
    // A node must be ready before its predecessors are removed, even if it is already running.
    start: settled.flatMap(({ first, more }) => (isLive(first) && !more.some(isLive) ? [] : [first])),
    after: [
      ...(batches.length > 0 ? [{ do: 'replace' as const, batches }] : []),
      ...remove(surplus.flatMap(liveMembers), 'scaled down'),
      ...remove(replaced, 'replaced'),
    ],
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

function rollingBatch(group: readonly Replacement[]): Omit<Batch, 'order'> {
  return {
    create: group.map(({ by }) => by),
    start: [],
    old: group.flatMap(({ old }) => old),
    why: reason(group),
  };
}

function planNoNodes(
  found: readonly FoundContainer[],
  current: readonly FoundContainer[],
  others: readonly Named[],
  desired: DesiredNodes,
): Part {
  const why = 'scaled to 0';
  const nothing = { before: [], create: [], start: [] };
  const placeholder = current.find(isPlaceholder);
  if (placeholder) {
    const rest = found.filter((each) => each !== placeholder);
    return { ...nothing, after: remove(rest, why) };
  }
  // It is created before the newest node goes, so that an interruption never loses the spec or the volumes.
  const [newest, ...older] = found.toSorted((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
  const last = newest ? [newest] : [];
  const create = newNodes(1, [...last, ...others], desired).map((container): Step => {
    return {
      do: 'create placeholder',
      container: { ...container, ...(newest && { slot: newest.slot }), isPlaceholder: true },
    };
  });
  return { ...nothing, after: [...remove(older, why), ...create, ...remove(last, why)] };
}

function newNodes(
  count: number,
  existing: readonly Named[],
  { spec, imageId, prefix }: DesiredNodes,
): DesiredContainer[] {
  const taken = new Set(existing.map(({ node }) => node));
  return freeNames(prefix, count, taken).map((node) => ({ node, role: 'backend', spec, imageId }));
}

function liveFirst(a: FoundContainer, b: FoundContainer): number {
  return Number(isLive(b)) - Number(isLive(a)) || byNumber(a.node, b.node);
}
