import {
  BACKEND,
  type BackendTags,
  type Change,
  type Cluster,
  isRole,
  type OwnHeartbeats,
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
   * The node type shown to users. The node also announces it as its role, except that backends announce
   * `backend`.
   */
  readonly name: string;
  readonly variables: V;
  /** The services besides Serf and the handler; compiled into the image. */
  readonly services: readonly Service[];
  /**
   * Makes the node a backend, and returns the tags that it announces at startup, before other nodes know it.
   * A backend does not follow membership events; it polls every 10 s (`ClusterOptions.followsEvents`). Return
   * undefined if the node is not a backend in this configuration; it then announces the role's name.
   */
  backendTags?(config: ConfigOf<V>, before?: Before): BackendAnnouncement | undefined;
  /** Names the services that do not start with the node, because the role runs them with `Supervisor.runOnce`. */
  oneShots?(config: ConfigOf<V>): readonly string[];
  start(context: Context<ConfigOf<V>>): RunningRole | Promise<RunningRole>;
}

/** The tags that a backend announces, excluding those that `Host` adds. */
export type BackendAnnouncement = Omit<BackendTags, 'role' | 'boot' | 'identityPort' | 'details'>;

/** The API that the handler passes to a role's `start`. */
export interface Context<Config> extends FormerContext {
  readonly config: Config;
  readonly node: NodeIdentity;
  /** The ports that the node itself uses: gossip, RPC, identity and, if enabled, control. */
  readonly agentPorts: readonly number[];
  /** Present only if the handler was restarted while the node's other processes kept running. */
  readonly before?: Before;
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly queries: Queries;
  /** Controls the s6 services of this container. */
  readonly services: Supervisor;
  /** The heartbeats that balancers subscribe to; a test's own context may lack them. */
  readonly heartbeats?: OwnHeartbeats;
  /** The members as of the last refresh; undefined before the first. */
  view(): View | undefined;
  /** Announces this backend to the cluster; resolves when the node's own agent has it. The last call wins. */
  announce(announcement: BackendAnnouncement): Promise<void>;
  /** Call this when the result of the role's `status()` changes. */
  statusChanged(): void;
  /**
   * Reports a problem, which makes the container unhealthy. Call it without an argument to clear the problem.
   */
  healthy(problem?: string): void;
}

/** Identifies a node instance: one run of its container. */
export interface NodeIdentity {
  readonly name: string;
  /** The instance ID: twelve hexadecimal digits, new at each start of the container. */
  readonly boot: string;
  /** An address at which other nodes can reach the container, if it has one. */
  readonly address?: string;
}

/** The last status written by a previous handler of the same node instance. */
export interface Before {
  /** The node was draining or drained; the host drains it again. */
  readonly isDraining: boolean;
  /** The result of the role's `status()`. */
  readonly roleStatus: unknown;
  readonly outOfMemory?: OutOfMemory;
}

/**
 * A running role. Calls to the same hook do not overlap. An error in a hook is logged and does not stop the
 * node.
 */
export interface RunningRole extends FormerHooks {
  /** The members have changed. Act on `view`; `changes` is for logs. */
  viewChanged?(view: View, changes: readonly Change[]): void;
  /**
   * Takes the node out of rotation without losing a request. Resolves when no requests are in flight or the
   * drain times out. It is called again when a drained node stops, in case requests are still in flight.
   */
  drain?(budget: DrainBudget): Promise<void>;
  /** Returns a drained node to rotation. */
  undrain?(): Promise<void>;
  /** Called when an s6 service of this node starts or exits. */
  servicesChanged?(statuses?: readonly ServiceStatus[]): void;
  /** Called on SIGHUP to recheck everything, including rejected settings. */
  refresh?(): void;
  /**
   * Returns JSON data for `rollcall ps` and `rollcall why`. It is called again after
   * `context.statusChanged()`.
   */
  status?(): unknown;
  /** Returns or resolves to JSON data for a monitor, of at most 650 bytes. */
  report?(): unknown;
  /** Called before the handler exits, while the other s6 services are still running. */
  close?(): Promise<void>;
}

/** How long a drain may take. */
export interface DrainBudget {
  /** Aborts when the drain times out. */
  readonly signal: AbortSignal;
  /** When the drain times out, as a `steadyNow` timestamp. */
  readonly deadline: number;
  /**
   * Aborts when the node is undrained. A role that can resume its work should then return early, because `undrain` is
   * only called after `drain` has returned. Absent when the node stops.
   */
  readonly canceled?: AbortSignal | undefined;
}

/**
 * Validates a role definition. A role package exports the result as its default.
 *
 * @throws HandlerError `BAD_ROLE` if the definition is invalid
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
