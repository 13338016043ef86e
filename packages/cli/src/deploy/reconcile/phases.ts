/** Decides how long a rollout waits at each point. */
import type { DesiredContainer } from '../../model/container.ts';
import type { Batch } from './steps.ts';

/** A node takes about this long to start, during which the canary is still the only new node in rotation. */
const HEAD_START_MAX_MS = 2_500;

/** A batch whose old nodes leave together, and the waits before they do. */
export interface Phase extends Batch {
  /** These nodes of `create` start first, and serve for `forMs` before the others start. */
  readonly canary?: { readonly create: readonly DesiredContainer[]; readonly forMs: number };
  /** How long all new nodes must be ready before the rollout continues. */
  readonly forMs: number;
  /** No later phase starts first. */
  readonly isLast: boolean;
  /** The next phase starts when the old nodes have drained, while they are still exiting. */
  readonly overlapsNext: boolean;
}

/**
 * A service's first batch is watched alongside the old nodes. Later ones only have to become ready and pass their
 * probes, because all new nodes stay under watch until the end, where they serve alone for the watch time.
 */
export function planPhases(batches: readonly Batch[], watchMs: number): Phase[] {
  const last = batches.findLast(({ order }) => order === 'start-first');
  const phases = batches.map((batch, index): Phase => {
    const watched = batches.slice(0, index).flatMap(servicesOf);
    const needsWatch =
      batch.order === 'stop-first' || servicesOf(batch).some((each) => !watched.includes(each));
    // There is no canary with a fixed batch size, which limits the memory.
    const overlapsNext =
      batches[0]?.isCanary === true &&
      batches[index + 1]?.order === 'start-first' &&
      batch.order === 'start-first';
    return { ...batch, isLast: batch === last, overlapsNext, forMs: needsWatch ? watchMs : 0 };
  });
  const [first, second, ...rest] = phases;
  return first?.isCanary && second?.order === 'start-first' ? [overlap(first, second), ...rest] : phases;
}

/** The next batch starts near the end of the canary's watch, and the old nodes of both leave after it. */
function overlap(canary: Phase, next: Phase): Phase {
  const { create, old, forMs } = canary;
  return {
    ...next,
    create: [...create, ...next.create],
    old: [...old, ...next.old],
    canary: { create, forMs: forMs - Math.min(forMs / 2, HEAD_START_MAX_MS) },
  };
}

function servicesOf({ create, start }: Batch): (string | undefined)[] {
  return [...create.map(({ spec }) => spec.service), ...start.map(({ service }) => service)];
}
