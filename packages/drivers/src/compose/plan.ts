import type { ComposeOrigin, FoundContainer } from '@rollcall/deploy';

/** The plan for replacing a service's nodes with those of its current definition. */
export interface ServicePlan {
  readonly service: string;
  /** The nodes that match the definition. If there are also old nodes, a deploy was interrupted. */
  readonly current: readonly FoundContainer[];
  readonly old: readonly FoundContainer[];
  /** The number of new nodes needed to keep the count. */
  readonly missing: number;
}

/** The properties of a container that matches the current definition. */
export type Sample = Pick<ComposeOrigin, 'definition'> & Pick<FoundContainer, 'imageId'>;

/** @param running the service's nodes */
export function planService(
  service: string,
  running: readonly FoundContainer[],
  sample: Sample,
): ServicePlan {
  const isCurrent = ({ compose, imageId }: FoundContainer) =>
    compose?.definition === sample.definition && imageId === sample.imageId;
  const current = running.filter(isCurrent);
  const old = running.filter((each) => !isCurrent(each));
  return { service, current, old, missing: Math.max(0, old.length - current.length) };
}
