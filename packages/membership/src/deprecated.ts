/** Deprecated aliases for names from earlier releases. */
import { Cluster, type ClusterOptions } from './cluster.ts';
import type { QueryContext } from './query.ts';
import type { ServiceRoute } from './route.ts';
import { routesOf } from './tags.ts';

/** @deprecated Use `followsEvents`: true for `close`, false for `loose`. */
export type Attention = 'close' | 'loose';

/** @deprecated Use `ClusterOptions`. */
export interface RoomOptions extends ClusterOptions {
  /** @deprecated Use `followsEvents`. */
  attention?: Attention;
}

/** @deprecated Use `Cluster`. */
export type Room = Cluster & {
  /** @deprecated Use `refresh`. */
  lookAgain(): Promise<void>;
};

/** @deprecated Use `Cluster`. */
export const Room = {
  open({ attention = 'close', ...options }: RoomOptions): Room {
    return roomOf(Cluster.open({ followsEvents: attention === 'close', ...options }));
  },
};

/** Adds the deprecated `Room` methods to a cluster. */
export function roomOf(cluster: Cluster): Room {
  return Object.assign(cluster, { lookAgain: () => cluster.refresh() });
}

/** @deprecated Use `QueryContext`. */
export type Occasion = QueryContext;
/** @deprecated Use `ServiceRoute`. */
export type Claim = ServiceRoute;
/** @deprecated Use `routesOf`. */
export const claimsOf = routesOf;
