import {
  BACKEND,
  type BackendTags,
  type Change,
  type Cluster,
  isRole,
  type Queries,
  type View,
} from '@rollcall/membership';
import type { Service, ServiceStatus, Supervisor } from '@rollcall/supervision';
import type { Logger } from 'pino';
import type { FormerContext, FormerHooks } from './deprecated.ts';
import { HandlerError } from './errors.ts';
import type { OutOfMemory } from './out-of-memory.ts';
import { ROLE_MODULE } from './paths.ts';
import { settings } from './settings.ts';
import { type ConfigOf, joinVariables, type Variables } from './variable.ts';

/** What a role's package adds to an image. */
export interface Role<V extends Variables = Variables> {
  /**
   * The type of the node, for people. It is also the role that the node announces, unless it is a backend: then that is
   * `backend`.
   */
  readonly name: string;
  readonly variables: V;
  /** The services besides Serf and the handler; compiled into the image. */
  readonly services: readonly Service[];
  /**
   * Makes the node a backend: what it announces at its start, before others know it. Its members are only polled, every
   * 10 s (`ClusterOptions.followsEvents`). Undefined for a node that this configuration makes no backend: it announces
   * the role's name.
   */
  backendTags?(config: ConfigOf<V>, before?: Before): BackendAnnouncement | undefined;
  start(context: Context<ConfigOf<V>>): RunningRole | Promise<RunningRole>;
}

/** What a backend announces, without what the host adds. */
export type BackendAnnouncement = Omit<BackendTags, 'role' | 'boot' | 'identityPort' | 'details'>;

/** What a role works with. */
export interface Context<Config> extends FormerContext {
  readonly config: Config;
  readonly node: NodeIdentity;
  /** The ports of this node that its agent uses, for gossip and RPC, and that of its identity server. */
  readonly agentPorts: readonly number[];
  /** Absent unless an earlier handler was killed; the node's other processes have gone on. */
  readonly before?: Before;
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly queries: Queries;
  /** The services of this container, by their names. */
  readonly services: Supervisor;
  /** The members as of the last refresh; undefined before the first. */
  view(): View | undefined;
  /** Announces this backend to the cluster; resolves when the node's own agent has it. The last call wins. */
  announce(announcement: BackendAnnouncement): Promise<void>;
  /** To be called when the role's `status()` changes. */
  statusChanged(): void;
  /** Reports a problem, or without an argument that it is over. With a problem, the container is unhealthy. */
  healthy(problem?: string): void;
}

/** One start of a node's container. */
export interface NodeIdentity {
  readonly name: string;
  /** The instance ID: twelve hexadecimal digits, new at each start of the container. */
  readonly boot: string;
  /** An address of the container that others reach; absent where it has none. */
  readonly address?: string;
}

/** The last status of an earlier handler, in this start of the container. */
export interface Before {
  /** The node was draining or drained; the host drains it again. */
  readonly isDraining: boolean;
  /** The status of the role. */
  readonly roleStatus: unknown;
  readonly outOfMemory?: OutOfMemory;
}

/** A running role. Hooks of one kind are called one at a time. An error in a hook is logged, and the node runs on. */
export interface RunningRole extends FormerHooks {
  /** The members have changed. Act on `view`; `changes` is for logs. */
  viewChanged?(view: View, changes: readonly Change[]): void;
  /**
   * Takes the node out of rotation without losing a request; resolves when none is in flight, or the budget is over.
   * Called again when a drained node stops, for the requests that were still in flight.
   */
  drain?(budget: DrainBudget): Promise<void>;
  /** Undoes a drain. */
  undrain?(): Promise<void>;
  /** A service of this node has started or ended. */
  servicesChanged?(statuses?: readonly ServiceStatus[]): void;
  /** Checks everything again, also refused settings (SIGHUP). */
  refresh?(): void;
  /** JSON, for `rollcall ps` and `rollcall why`. Read again after `context.statusChanged()`. */
  status?(): unknown;
  /** The handler ends; the services keep running. */
  close?(): Promise<void>;
}

/** How long a drain may take. */
export interface DrainBudget {
  /** Aborts when the budget is over. */
  readonly signal: AbortSignal;
  /** When it is over, by `steadyNow`. */
  readonly deadline: number;
}

/**
 * The default export of a role's package.
 *
 * @throws HandlerError `BAD_ROLE` when the description cannot work
 */
export function defineHandler<const V extends Variables>(role: Role<V>): Role<V> {
  const name = JSON.stringify(role.name);
  if (!isRole(role.name)) {
    throw new HandlerError(
      'BAD_ROLE',
      `the role name ${name} is not allowed: use at most 32 lower-case letters, digits and "-", starting with a letter`,
    );
  }
  if (role.name === BACKEND && !role.backendTags) {
    throw new HandlerError('BAD_ROLE', `a role named ${name} must have backendTags`);
  }
  joinVariables(settings, role.variables);
  return role;
}

/**
 * Loads the role of this image.
 *
 * @throws HandlerError `BAD_ROLE` when its module cannot be imported or does not export a role
 */
export async function loadRole(): Promise<Role> {
  const exported: { default?: Partial<Role> } = await import(ROLE_MODULE).catch((cause: Error) => {
    throw new HandlerError('BAD_ROLE', `${ROLE_MODULE} cannot be imported: ${cause.message}`, { cause });
  });
  const role = exported.default;
  if (typeof role?.name === 'string' && typeof role.start === 'function') return role as Role;
  throw new HandlerError('BAD_ROLE', `${ROLE_MODULE} does not export a role as its default`);
}

/** A backend does not depend on the other members. A node of any other role may have to follow changes at once. */
export function followsEvents({ backendTags }: Pick<Role, 'backendTags'>): boolean {
  return backendTags === undefined;
}
