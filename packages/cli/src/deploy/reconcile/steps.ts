/** The steps of a plan. */
import type { DesiredContainer, FoundContainer, Spec } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import type { Order } from '../../model/order.ts';

export type Step =
  /** Creates and starts containers, and waits until all are ready. */
  | {
      readonly do: 'start';
      readonly create: readonly DesiredContainer[];
      readonly start: readonly FoundContainer[];
    }
  /** Replaces nodes of a service, batch by batch: all of them, or none when one fails. */
  | { readonly do: 'replace'; readonly batches: readonly Batch[] }
  /** Replaces balancers or sidecars by ones with the same names: all of them, or none when one fails. */
  | { readonly do: 'replace in place'; readonly replacements: readonly Replacement[]; readonly why: string }
  /** Stops containers, which drains them, and removes them. */
  | { readonly do: 'remove'; readonly containers: readonly FoundContainer[]; readonly why: string }
  /** Creates a container and does not start it, to keep the spec of a service without nodes. */
  | { readonly do: 'create placeholder'; readonly container: DesiredContainer };

/** New nodes, and the old ones that they replace after serving without a fault. */
export interface Batch extends Pick<Step & { do: 'start' }, 'create' | 'start'> {
  /** Stopped nodes here were left by an interrupted update. */
  readonly old: readonly FoundContainer[];
  readonly why: string;
  readonly order: Order;
  /** The nodes to start were just created: no update was interrupted, and the old nodes are untouched. */
  readonly isNew?: true;
  /** The first batch of the default pacing. Nobody has limited the number of extra nodes, so the next may overlap it. */
  readonly isCanary?: true;
}

/** A container and its predecessor. An interrupted update may leave several predecessors. */
export interface Replacement {
  readonly old: readonly FoundContainer[];
  readonly by: DesiredContainer;
}

/** The containers that a step creates. */
export function createdBy(step: Step): readonly DesiredContainer[] {
  if (step.do === 'start') return step.create;
  if (step.do === 'replace in place') return step.replacements.map(({ by }) => by);
  if (step.do === 'replace') return step.batches.flatMap(({ create }) => create);
  return step.do === 'create placeholder' ? [step.container] : [];
}

/** The specs of the containers that a step creates or starts. */
export function stepSpecs(step: Step): Spec[] {
  const batches = step.do === 'start' ? [step] : step.do === 'replace' ? step.batches : [];
  return [...createdBy(step), ...batches.flatMap(({ start }) => start)].flatMap(({ spec }) => spec ?? []);
}

/** The nodes that a step starts, and waits for. */
export function startedBy(step: Step): string[] {
  if (step.do === 'replace in place') return createdBy(step).map(({ node }) => node);
  const batches = step.do === 'start' ? [step] : step.do === 'replace' ? step.batches : [];
  return batches.flatMap(({ create, start }) => [...create, ...start]).map(({ node }) => node);
}

/** The steps for the balancers or for a service. */
export interface Part {
  readonly before: readonly Step[];
  /** These are created together with those of the other parts. */
  readonly create: readonly DesiredContainer[];
  readonly start: readonly FoundContainer[];
  readonly after: readonly Step[];
}

export function remove(containers: readonly FoundContainer[], why: string): Step[] {
  return containers.length > 0 ? [{ do: 'remove', containers, why }] : [];
}

/** Returns the reason for a replacement, for the progress line. */
export function reason(group: readonly Replacement[]): string {
  // Others in the same slot go along with the first.
  const changes = group.flatMap(({ old: [first], by }) => (first ? differences(first, by) : []));
  return [...new Set(changes)].join('; ') || 'renamed';
}
