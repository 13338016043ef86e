import { generateGossipKey } from '@rollcall/membership';
import type { FileForContainer } from '../engine/engine.ts';
import { READY_TIMEOUT_SECONDS, WATCH_SECONDS } from '../model/defaults.ts';
import { KEY_FILE } from '../model/mounts.ts';
import type { Clock } from '../support/async.ts';
import type { Order } from '../support/order.ts';
import type { Progress } from '../support/progress.ts';
import { type Cluster, readCluster } from './cluster.ts';
import type { SecretTexts } from './secrets.ts';

/** What a running command provides. */
export interface Session {
  readonly progress: Progress;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  /** Lets other commands change the cluster. With `isFinal`, the change is complete, and no `relock` follows. */
  readonly unlock: (options?: { readonly isFinal: boolean }) => Promise<void>;
  readonly relock: () => Promise<void>;
  /** Runs a short action that changes what a server's apps share, one command at a time. It is not reentrant. */
  readonly lockServer: <T>(action: () => Promise<T>) => Promise<T>;
}

/** Connects the wait for a service with the changes of other services. */
export interface RunningTurn {
  /** Call this at every check, with whether a new container has yet to become ready. */
  report(isStarting: boolean): void;
  /** Whether the service runs ahead of a dependency, in which case it may exit and be restarted. */
  isEarly(): boolean;
}

/** A snapshot of a cluster, and everything that a command needs to change it. */
export interface DeployContext extends Cluster, Session {
  /** Takes a new snapshot. */
  readonly read: () => Promise<Cluster>;
  /** How long a node may take to become ready. */
  readonly readyTimeoutMs: number;
  /** The command line has not set that timeout, so a service may have its own. */
  readonly hasDefaultTimeout?: boolean;
  /** How long new nodes must serve without a fault before they replace others. */
  readonly watchMs: number;
  readonly isRollback: boolean;
  /** Whether new nodes get empty anonymous volumes instead of those of the nodes that they replace. */
  readonly renewsVolumes: boolean;
  /** The services whose nodes are ready without a route, because they get theirs when another service gives it up. */
  readonly awaitingRoutes?: readonly string[] | undefined;
  /** Set while other services of the app wait for their turn. */
  readonly turn?: RunningTurn;
  /** The gossip key file for new containers; undefined if Compose provides the key. */
  readonly keyFile: (() => Promise<Omit<FileForContainer, 'owner'>>) | undefined;
  /** The secrets that new containers may need. */
  readonly secrets: SecretTexts;
  /** Collects the times of backups during a change, for a monitor that may not exist yet. */
  readonly succeededBackups?: Record<string, number>;
}

/** The command-line options that control a rollout. Times are in seconds. */
export interface RolloutOptions {
  readonly 'ready-limit'?: number | undefined;
  readonly watch?: number;
  readonly 'renew-anon-volumes'?: boolean;
  readonly 'skip-backup'?: boolean;
  /** These override the settings of every service. */
  readonly order?: Order | undefined;
  readonly 'at-a-time'?: number | undefined;
}

export function createContext<Driver>(
  driver: Driver,
  cluster: Cluster,
  { progress, signal, clock, unlock, relock, lockServer }: Session,
  options: RolloutOptions = {},
): DeployContext & { readonly driver: Driver } {
  const { 'ready-limit': readyLimit = READY_TIMEOUT_SECONDS, watch = WATCH_SECONDS } = options;
  let key: Promise<string> | undefined;
  return {
    ...cluster,
    driver,
    read: () => readCluster(cluster),
    progress,
    signal,
    clock,
    unlock,
    relock,
    lockServer,
    secrets: new Map(),
    readyTimeoutMs: readyLimit * 1000,
    hasDefaultTimeout: options['ready-limit'] === undefined,
    watchMs: watch * 1000,
    isRollback: false,
    renewsVolumes: options['renew-anon-volumes'] === true,
    keyFile: async () => {
      key ??= cluster.engine.gossipKey?.() ?? gossipKey(cluster);
      return { path: KEY_FILE, content: `${await key}\n`, mode: 0o400 };
    },
  };
}

/** The key that the cluster's containers have, or a new one for a new cluster. */
async function gossipKey({ engine, containers }: Cluster): Promise<string> {
  for (const { id } of containers) {
    const key = await engine.readFile(id, KEY_FILE);
    if (key) return key.trim();
  }
  return generateGossipKey();
}

/** Runs an action under the server's lock, with a new snapshot. */
export async function exclusively<Context extends Pick<DeployContext, 'read' | 'lockServer'>>(
  context: Context,
  action: (locked: Context & Cluster) => Promise<unknown>,
): Promise<void> {
  await context.lockServer(async () => action({ ...context, ...(await context.read()) }));
}
