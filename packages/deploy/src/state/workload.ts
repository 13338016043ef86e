import { type FoundContainer, isScalable, type Spec } from '../model/container.ts';
import { plainContainers } from '../model/labels.ts';
import type { Order } from '../support/order.ts';
import type { Cluster } from './cluster.ts';

export interface Dependency {
  readonly service: string;
  readonly mustBeHealthy: boolean;
  /** The dependent restarts after this service has been replaced or restarted. */
  readonly restarts?: true;
}

/** The desired state of one service of an app: nodes, or a plain container. */
export interface Workload {
  readonly service: string;
  readonly role: 'backend' | 'plain';
  readonly count: number;
  readonly spec: Spec;
  /** The image of the containers that already run `spec.image`; undefined if it is new or was rebuilt. */
  readonly imageId: string | undefined;
  readonly dependsOn: readonly Dependency[];
  /** Of the node names. By default, the current one. */
  readonly prefix?: string | undefined;
  readonly strategy?: Strategy;
  /** The app file does not build its image, which may upgrade its data when it starts. */
  readonly isPulled?: boolean;
  /** Only the number of nodes changes. */
  readonly keepsOutdated?: boolean;
  /** An unfinished deploy has left containers that are up to date, but may never have been ready. */
  readonly isUnverified?: boolean;
}

/** How many nodes are replaced at a time, and in which order. */
export interface Strategy {
  /** By default, the order that is safe for the nodes' volumes. */
  readonly order?: Order | undefined;
  /** By default, the service's `update_config.parallelism`. */
  readonly atATime?: number | undefined;
  /** Without a batch size, nodes that start first follow a canary (the default), or are all replaced together. */
  readonly batches?: 'canary' | 'all';
}

/** The ID of an image that the plan pulls or wraps first. */
export const UNRESOLVED = '';

export type ServiceKey = Pick<Workload, 'service' | 'role'>;

/** A cluster's nodes and plain containers, without balancers and sidecars. */
export function serviceContainers(cluster: Pick<Cluster, 'name' | 'containers' | 'all'>): FoundContainer[] {
  return [...cluster.containers.filter(isScalable), ...plainContainers(cluster)];
}

/** Sidecars are not included, because they follow the user's containers. */
export function containersOf(
  { service, role }: ServiceKey,
  containers: readonly FoundContainer[],
): FoundContainer[] {
  return containers.filter((each) => each.service === service && each.role === role && !each.spec?.app);
}

/** The services that have containers. */
export function serviceKeys(containers: readonly FoundContainer[]): ServiceKey[] {
  const keys = containers.flatMap(({ service, role }) =>
    service === undefined || role === 'balancer' ? [] : [[`${role} ${service}`, { service, role }] as const],
  );
  return [...new Map(keys).values()];
}

export function isSameService(one: ServiceKey, other: ServiceKey): boolean {
  return one.service === other.service && one.role === other.role;
}
