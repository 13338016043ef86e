import type { Operation, Step } from '../execute/steps.ts';
import type { FoundContainer } from '../model/container.ts';
import type { DesiredName, NameHolder } from '../model/name-holders.ts';
import type { Strategy, Workload } from '../state/workload.ts';

/**
 * Plans the part of a desired app that an engine places on its hosts by itself. A driver makes one from what it has
 * observed, so the methods do no I/O. Everything that it does not take runs as on one host.
 */
export interface Scheduler {
  owns(container: FoundContainer): boolean;
  takes(workload: Workload): boolean;
  /** Runs first, and creates the cluster's network. */
  prepare(): Step[];
  /** Runs when all images are on the cluster's engine, and before any container changes. */
  deliver(changing: readonly Workload[]): Step[];
  /** Changes the balancers, and announces that. @param naming starts the first name holders, which need the new balancers */
  balancers(naming: readonly Step[]): Step[];
  readonly nameHolders: readonly NameHolder[];
  /** Creates or replaces name holders. */
  holdNames(names: readonly DesiredName[]): Operation;
  releaseNames(holders: readonly NameHolder[]): Operation;
  update(workloads: readonly Workload[]): Step[];
  restart(containers: readonly FoundContainer[], strategy: Strategy): Step[];
  /** Sets the number of nodes, and waits for them. Unlike an update, it is never reverted. */
  scale(service: string, count: number): Operation;
  /** Returns no step for a service that it does not run. */
  remove(service: string): Step[];
  /** Runs after the release is committed. */
  settle(): Step[];
  /** The steps before and after the removal of a cluster's other containers. */
  teardown(keepsCertificates: boolean): { readonly first: Step[]; readonly last: Step[] };
}

/** A cluster's containers, and the scheduler that owns some of them. */
export interface Placement {
  readonly observed: Readonly<Record<'containers' | 'leaving', readonly FoundContainer[]>>;
  readonly scheduler: Scheduler | undefined;
}
