/** Plans for unit tests. */

import { plan } from '../app/plan.ts';
import { namesOf, type Operation, type Step } from '../execute/steps.ts';
import type { FoundContainer } from '../model/container.ts';
import type { DesiredApp } from './desired.ts';
import type { Observed } from './observed.ts';
import type { Plan } from './planning.ts';

export function planFor(
  containers: readonly FoundContainer[],
  desired: DesiredApp,
  { watchMs = 5_000, ...more }: Partial<Observed> & { readonly watchMs?: number } = {},
): Plan {
  const observed: Observed = {
    containers,
    leaving: [],
    cluster: 'rollcall',
    all: [],
    networks: [{ id: 'rollcall', name: 'rollcall', labels: {} }],
    missingVolumes: [],
    failedJobs: new Set(),
    unavailable: new Set(),
    finishing: new Set(),
    isStoodIn: false,
    usesHolders: true,
    nameHolders: [],
    sharing: { former: [] },
    ...more,
  };
  return plan(observed, desired, { watchMs });
}

/** The operations of a run without a failure, with concurrent ones in sequence. */
export function operationsOf(steps: readonly Step[]): Operation[] {
  return steps
    .flatMap(({ operations, cleanup = [] }) => [...operations, ...cleanup])
    .flatMap((operation) =>
      operation.do === 'together' ? operation.branches.flatMap(operationsOf) : [operation],
    );
}

/** Describes each operation on containers in a few words, such as `verify s3 5000`. */
export function outline(steps: readonly Step[]): string[] {
  return operationsOf(steps).flatMap((operation) => {
    if (operation.do === 'call' || operation.do === 'together') return [];
    const words = [
      ...(operation.do === 'start' ? namesOf(operation) : []),
      ...('nodes' in operation ? operation.nodes : []),
      ...('container' in operation ? [operation.container.node] : []),
      ...('containers' in operation ? operation.containers.map(({ node }) => node) : []),
      ...('forMs' in operation ? [operation.forMs] : []),
      ...('afterwards' in operation ? [`and ${operation.afterwards}`] : []),
    ];
    return [[operation.do, ...words].join(' ')];
  });
}
