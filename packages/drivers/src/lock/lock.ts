import type { VolumeDefinition } from '@rollcall/deploy';
import {
  CliError,
  type Clock,
  type Engine,
  type EngineContainer,
  LOCK_LABEL,
  lockName,
  msg,
  type Progress,
  poll,
  suggest,
  systemClock,
} from '@rollcall/deploy';
import { statusOf } from '@rollcall/docker';
import { type Holder, hasExited, parseHolder, thisProcess } from './holder.ts';

const NAME_PREFIX = lockName('');
/** Takes the place of a cluster's name in the lock for what all apps share. No cluster can have this name. */
export const WHOLE_SERVER = '_server';

/** On a claim. Its value is the name of the lock. */
const CLAIM_LABEL = 'rollcall.lock.claim';
const HEARTBEAT_FILE = '/pulse';

export interface LockTimes {
  /** The interval of the holder's heartbeat. */
  readonly heartbeatMs: number;
  /** After this time without a heartbeat, another command takes the lock. */
  readonly silenceMs: number;
  /** The interval at which a waiting command retries. */
  readonly retryMs: number;
}

const TIMES: LockTimes = { heartbeatMs: 3_000, silenceMs: 15_000, retryMs: 400 };

interface Claim {
  readonly volume: string;
  /** Those of the container. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** The command that wants the lock. */
export interface LockOptions {
  readonly progress: Progress;
  readonly signal: AbortSignal;
  readonly command: string;
  readonly times?: LockTimes;
  readonly clock?: Clock;
}

/**
 * Lets one command at a time change a cluster, from any machine. The lock is a container that is never started, which
 * works because container names are unique.
 *
 * A killed command leaves the container behind. Commands on the same machine notice that its process has exited, and
 * others notice that its heartbeat has stopped. Heartbeats are counters, so clocks need not agree.
 *
 * A prune removes the container too. So the holder also has a claim, which is an empty volume. Others wait for as long as
 * they would for a heartbeat, in which time the holder creates the container again.
 */
export class ClusterLock {
  readonly #engine: Engine;
  readonly #claim: Claim;
  #id: string;
  #renewal: Promise<void> | undefined;
  readonly #times: LockTimes;
  readonly #released = new AbortController();
  readonly #lost = new AbortController();

  /** Waits until the lock is free, and reports who holds it in the meantime. */
  static async take(engine: Engine, cluster: string, options: LockOptions): Promise<ClusterLock> {
    const { command, progress, signal, times = TIMES, clock = systemClock } = options;
    const name = lockName(cluster);
    const labels = { [LOCK_LABEL]: JSON.stringify(thisProcess(command)) };
    const heartbeat = new HeartbeatWatch(engine, times.silenceMs, clock);
    const attempt = async (): Promise<ClusterLock | undefined> => {
      signal.throwIfAborted();
      const claims = await engine.volumes.list(`${CLAIM_LABEL}=${name}`);
      const id = claims.length === 0 ? await engine.reserve(name, labels) : undefined;
      if (id !== undefined) {
        progress.end();
        const volume = `${name}.${id.slice(0, 12)}`;
        const lock = new ClusterLock(engine, id, { volume, name, labels }, times, clock);
        // A full disk must not block a rollback, and the lock works without its claim.
        await engine.volumes
          .ensure({ name: volume, labels: { ...labels, [CLAIM_LABEL]: name } })
          .catch(() => undefined);
        return lock;
      }
      const container = (await engine.containers()).find((each) => each.name === name);
      const other = container ?? claims[0];
      if (other) {
        const holder = holderOf(other);
        if (hasExited(holder) || (await heartbeat.hasStopped(container?.id ?? other.name))) {
          for (const claim of claims) await engine.removeVolume(claim.name);
          // Remove it by ID, because another waiting command may have taken the name by now.
          if (container) await engine.remove(container.id);
          return await attempt();
        }
        progress.waiting(`\`rollcall ${holder.command}\` (${holder.user}@${holder.host}) to finish`);
      }
      return undefined;
    };
    return await poll({ clock, signal }, { everyMs: times.retryMs }, attempt);
  }

  private constructor(engine: Engine, id: string, claim: Claim, times: LockTimes, clock: Clock) {
    this.#engine = engine;
    this.#id = id;
    this.#claim = claim;
    this.#times = times;
    void this.#beat(clock);
  }

  /** Aborts with a `CliError` when another command takes the lock after missed heartbeats. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  async release(): Promise<void> {
    this.#released.abort();
    // If the removal fails, the next command notices that this process is gone.
    await this.#renewal;
    await Promise.allSettled([this.#engine.removeVolume(this.#claim.volume), this.#engine.remove(this.#id)]);
  }

  async #beat(clock: Clock): Promise<void> {
    const { signal } = this.#released;
    // Unlike the monotonic clock, this one counts the time for which a laptop was suspended.
    let heardAt = Date.now();
    for (let beat = 1; !this.#lost.signal.aborted; beat += 1) {
      await clock.sleep(this.#times.heartbeatMs, signal).catch(() => undefined);
      if (signal.aborted) return;
      const file = { path: HEARTBEAT_FILE, content: String(beat), mode: 0o444, owner: 0 };
      try {
        await this.#engine.putFile(this.#id, file);
        heardAt = Date.now();
      } catch (error) {
        // Other errors are either transient or will also reach the command itself.
        if (statusOf((error as Error).cause) !== 404 || signal.aborted) continue;
        this.#renewal = this.#renew(Date.now() - heardAt).catch(() => undefined);
        await this.#renewal;
      }
    }
  }

  /** After a long silence, an earlier version may have had the lock, and left the claim. */
  async #renew(silentMs: number): Promise<void> {
    const { volume, name, labels } = this.#claim;
    const wasPruned = silentMs < this.#times.silenceMs && (await this.#engine.volumes.exists(volume));
    const id = wasPruned ? await this.#engine.reserve(name, labels) : undefined;
    if (id === undefined) this.#lost.abort(takenOver());
    else this.#id = id;
  }
}

/** The clusters that a command is changing. */
export function lockedClusters(all: readonly EngineContainer[]): string[] {
  return all
    .flatMap(({ name }) => (name.startsWith(NAME_PREFIX) ? [name.slice(NAME_PREFIX.length)] : []))
    .filter((name) => name !== WHOLE_SERVER);
}

/** Measures on the local clock how long the holder of a lock has been silent. */
class HeartbeatWatch {
  readonly #engine: Engine;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  #last: { readonly beat: string; readonly at: number } | undefined;

  constructor(engine: Engine, timeoutMs: number, clock: Clock) {
    this.#clock = clock;
    this.#engine = engine;
    this.#timeoutMs = timeoutMs;
  }

  async hasStopped(id: string): Promise<boolean> {
    // The read fails while the lock is being released.
    const file = await this.#engine.readFile(id, HEARTBEAT_FILE).catch(() => undefined);
    const beat = `${id} ${file}`;
    const now = this.#clock.now();
    if (this.#last?.beat !== beat) this.#last = { beat, at: now };
    return now - this.#last.at >= this.#timeoutMs;
  }
}

function takenOver(): CliError {
  return new CliError('CLUSTER_TAKEN_OVER', "another command has taken over the cluster's lock", {
    advice: [
      'This command missed its heartbeats, because the machine was suspended or the connection was lost.',
      msg`Check the cluster with ${suggest('ps')}, then run the command again.`,
    ],
  });
}

/** @throws CliError `NAME_TAKEN` if the container is not a lock */
function holderOf({ name, labels = {} }: Pick<VolumeDefinition, 'name' | 'labels'>): Holder {
  const holder = parseHolder(labels[LOCK_LABEL]);
  if (holder) return holder;
  throw new CliError(
    'NAME_TAKEN',
    `the name "${name}" is taken by a container that does not belong to Rollcall`,
    {
      advice: 'Remove or rename it. Rollcall uses that name for the cluster lock.',
    },
  );
}
