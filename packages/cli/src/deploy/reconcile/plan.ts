import {
  type DesiredContainer,
  type FoundContainer,
  isLive,
  isOpen,
  isScalable,
  samePublished,
} from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { balancerName, STAND_IN } from '../../model/names.ts';
import type { DesiredPlain } from '../plain/reconcile.ts';
import { type DesiredNodes, planNodes } from './plan-nodes.ts';
import { type Batch, createdBy, type Part, type Replacement, reason, remove, type Step } from './steps.ts';

export interface DesiredCluster {
  /** Undefined leaves the balancers as they are. */
  readonly balancers?: readonly DesiredContainer[];
  /** The nodes of all other services are left as they are. */
  readonly services: readonly DesiredNodes[];
  /** Sidecars that run are replaced when they differ. All others are left as they are. */
  readonly sidecars?: readonly DesiredContainer[];
  /** These are ready before any node changes. All other plain containers are left as they are. */
  readonly plain?: readonly DesiredPlain[];
  /** Services that are each replaced in one start-first batch share that batch, and so its watch and its rollback. */
  readonly together?: boolean;
}

/**
 * Returns the steps from the current to the desired cluster; none if they are equal.
 *
 * A node's successor gets a new name, and starts in the order that is safe for its volumes. Balancers and sidecars keep
 * their names, because users address a balancer by its name, and an app has only one address.
 */
export function plan(found: readonly FoundContainer[], desired: DesiredCluster): Step[] {
  const balancers = planBalancers(
    found.filter(({ role }) => role === 'balancer'),
    desired.balancers,
  );
  const parts = [balancers, ...planServices(found, desired.services)];
  const create = parts.flatMap((part) => part.create);
  const start = parts.flatMap((part) => part.start);
  const after = parts.flatMap((part) => part.after);
  return [
    ...parts.flatMap(({ before }) => before),
    ...(create.length + start.length > 0 ? [{ do: 'start' as const, create, start }] : []),
    ...(desired.together ? withSharedBatch(after) : after),
    ...planSidecars(found, desired.sidecars ?? []),
  ];
}

function withSharedBatch(steps: readonly Step[]): Step[] {
  const onlyBatch = (step: Step): readonly Batch[] =>
    step.do === 'replace' && step.batches.length === 1
      ? step.batches.filter(({ order, start }) => order === 'start-first' && start.length === 0)
      : [];
  const batches = steps.flatMap(onlyBatch);
  if (batches.length < 2) return [...steps];
  const shared: Batch = {
    create: batches.flatMap(({ create }) => create),
    start: [],
    old: batches.flatMap(({ old }) => old),
    why: [...new Set(batches.map(({ why }) => why))].join('; '),
    order: 'start-first',
  };
  return [{ do: 'replace', batches: [shared] }, ...steps.filter((step) => onlyBatch(step).length === 0)];
}

function planBalancers(
  found: readonly FoundContainer[],
  desired: readonly DesiredContainer[] | undefined,
): Part {
  if (!desired) return { before: [], create: [], start: [], after: [] };
  const create: DesiredContainer[] = [];
  const start: FoundContainer[] = [];
  const replace: Replacement[] = [];
  for (const by of desired) {
    const old = found.find(({ node }) => node === by.node);
    if (!old) create.push(by);
    else if (differences(old, by).length > 0) replace.push({ old: [old], by });
    else if (!isOpen(old)) start.push(old);
  }
  const surplus = found.filter(({ node }) => !desired.some((each) => each.node === node));
  const standIn = surplus.filter(({ node }) => node === STAND_IN);
  const leftover = remove(standIn, 'left by an interrupted command');
  const isFirst = ({ node }: Pick<FoundContainer, 'node'>) => node === balancerName(0);
  // A stand-in keeps serving until the first balancer is back. A replacement of that removes it by itself.
  const isServed = found.some((each) => isFirst(each) && isOpen(each));
  const removal = replace.some(({ by }) => isFirst(by)) ? [] : leftover;
  const others = surplus.filter((each) => !standIn.includes(each));
  return {
    before: isServed ? removal : [],
    create,
    start,
    after: [...(isServed ? [] : removal), ...replaceInPlace(replace), ...remove(others, 'scaled down')],
  };
}

/** Replaces them one at a time so that the others keep serving, or all at once if ports move between them. */
function replaceInPlace(replace: readonly Replacement[]): Step[] {
  const portsMove = replace.some(({ old, by }) =>
    old.some(({ spec }) => !samePublished(spec?.published, by.spec.published)),
  );
  const groups = portsMove ? [replace] : replace.map((each) => [each]);
  return groups.map((group) => ({ do: 'replace in place', replacements: group, why: reason(group) }));
}

function planSidecars(found: readonly FoundContainer[], desired: readonly DesiredContainer[]): Step[] {
  const replace = desired.map((by): Replacement => {
    const old = found.filter((each) => each.node === by.node && isLive(each));
    return { old: old.filter((each) => differences(each, by).length > 0), by };
  });
  return replaceInPlace(replace.filter(({ old }) => old.length > 0));
}

function planServices(found: readonly FoundContainer[], desired: readonly DesiredNodes[]): Part[] {
  const created: DesiredContainer[] = [];
  return desired.map((each) => {
    const isOwn = (container: FoundContainer) => container.service === each.service && isScalable(container);
    const others = found.filter((container) => !isOwn(container));
    const part = planNodes(found.filter(isOwn), [...others, ...created], each);
    created.push(...part.create, ...part.after.flatMap(createdBy));
    return part;
  });
}
