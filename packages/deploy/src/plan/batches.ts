import type { Starting } from '../execute/steps.ts';
import type { FoundContainer, Spec } from '../model/container.ts';
import type { Strategy } from '../state/workload.ts';
import type { Order } from '../support/order.ts';

/** Each batch costs the time of a start and a stop, and memory for its nodes. */
const BATCHES_AFTER_CANARY = 3;

/** The reason for a replacement without a difference. */
export const RESTARTED = 'restarted';

/** New nodes, and the old ones that they replace after serving without a fault. */
export interface Batch extends Starting {
  /** Stopped nodes here were left by an interrupted update. */
  readonly old: readonly FoundContainer[];
  readonly why: string;
  readonly order: Order;
  /** The nodes to start were just created: no update was interrupted, and the old nodes are untouched. */
  readonly isNew?: true;
  /** The first batch of the default strategy. Nobody has limited the number of extra nodes, so the next may overlap it. */
  readonly isCanary?: true;
}

/**
 * Divides the nodes of a service into batches. By default, one canary goes first, and the others follow in up to three
 * batches. Nodes that stop first go one at a time, because each reduces the service's capacity.
 */
export function inBatches<Item>(
  items: readonly Item[],
  { atATime, batches: shape, order }: Strategy & { readonly order: Order },
  spec: Pick<Spec, 'extras'> | undefined,
): Item[][] {
  const sizeAt = (index: number) => {
    if (order === 'stop-first') return 1;
    if (shape === 'all') return items.length;
    return index === 0 ? 1 : Math.ceil((items.length - 1) / BATCHES_AFTER_CANARY);
  };
  const batches: Item[][] = [];
  for (let index = 0; index < items.length; ) {
    const size = atATime ?? spec?.extras?.updateParallelism ?? sizeAt(index);
    batches.push(items.slice(index, index + size));
    index += size;
  }
  return batches;
}

/** Marks the first of the batches that `inBatches` has made, if it is a canary. */
export function withCanary(
  batches: readonly Batch[],
  { atATime, batches: shape }: Strategy,
  spec: Pick<Spec, 'extras'> | undefined,
): Batch[] {
  const hasCanary =
    batches.length > 1 && shape !== 'all' && (atATime ?? spec?.extras?.updateParallelism) === undefined;
  return batches.map((batch, index) =>
    hasCanary && index === 0 && batch.order === 'start-first' ? { ...batch, isCanary: true } : batch,
  );
}

/** Services that are each replaced in one start-first batch can share it, and so its watch and its rollback. */
export function canShare(batches: readonly Batch[]): boolean {
  return (
    batches.length === 1 && batches.every(({ order, start }) => order === 'start-first' && start.length === 0)
  );
}

export function asOneBatch(batches: readonly Batch[]): Batch[] {
  return batches.slice(0, 1).map((first) => ({
    ...first,
    create: batches.flatMap(({ create }) => create),
    old: batches.flatMap(({ old }) => old),
    why: [...new Set(batches.map(({ why }) => why))].join('; '),
  }));
}
