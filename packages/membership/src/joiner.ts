import { Backoff } from './backoff.ts';
import { endpointOf } from './endpoint.ts';
import { messageOf } from './errors.ts';
import type { KeyMismatch } from './key-mismatch.ts';
import type { Log } from './log.ts';
import { OneAtATime } from './one-at-a-time.ts';
import type { IsReachable } from './reachable.ts';
import { BACKEND } from './tags.ts';
import type { MemberRecord } from './wire.ts';

/** Probes run in parallel so that an unresponsive address does not delay the others. */
const PROBES_AT_ONCE = 3;
const MIN_RETRY_MS = 100;
const MAX_RETRY_MS = 1_000;
const SEEDS_CHECK_MS = 30_000;
/**
 * How long a node is alone before it logs that. It is not a warning, because a cluster's first node is alone
 * too.
 */
const ALONE_REPORTED_MS = 10_000;
/** Key mismatches are retried slowly: keys change only on restart, and both agents log every attempt. */
const KEY_RETRY_MS = 10_000;
/**
 * After this delay, the agent's Lamport clock is ahead of any earlier leave that others recorded for this
 * node.
 */
const SECOND_JOIN_MS = 2_000;

export interface JoinerOptions {
  /** The name of this node's agent. */
  node: string;
  /** The seeds as configured, used only for logging. */
  seeds: readonly string[];
  resolveSeeds(): Promise<readonly string[]>;
  isReachable: IsReachable;
  join(addresses: readonly string[]): Promise<number>;
  /** Rereads the member list, which results in a call to `observe`. */
  refresh(): Promise<void>;
  keyMismatch: Pick<KeyMismatch, 'notice'>;
  /**
   * Called with a message when a gossip key mismatch isolates the node, and with `undefined` once it is
   * resolved.
   */
  onProblem(problem: string | undefined): void;
  log: Log;
}

/**
 * Joins the node to the cluster, and rejoins whenever no other member is alive. It tries the last known
 * addresses and the seeds until one responds. Every 30 s it checks that each seed is a member, which merges
 * parts of a cluster that never met or have forgotten each other. A balancer that knows no backend checks
 * every second, because after a partition, Docker's DNS may initially return only other new balancers.
 *
 * It joins twice. Serf 0.10 advances a leave's Lamport time whenever two agents exchange it
 * (`MergeRemoteState`). An agent that arrives while this node rejoins may therefore consider the first join
 * older than the leave, and would show this node as `leaving` forever.
 */
export class Joiner {
  readonly #options: JoinerOptions;
  readonly #attempts = new OneAtATime(() => this.#attempt());
  readonly #backoff = new Backoff(MIN_RETRY_MS, MAX_RETRY_MS);
  /** The last non-empty list of the other members' addresses. */
  #known: readonly string[] = [];
  /** The addresses of all members that are alive or leaving, the node's own included. */
  #present: ReadonlySet<string> = new Set();
  #alone = true;
  #lacksBackends = false;
  /** When to log that the node is alone, as a `performance.now()` timestamp. */
  #reportAloneAt = performance.now() + ALONE_REPORTED_MS;
  /** Why a join of the last attempt failed, if one did. */
  #joinError: string | undefined;
  /** Addresses whose gossip key differs: what is wrong, and when to try again. */
  readonly #mismatches = new Map<string, { readonly problem: string; readonly retryAt: number }>();
  #problem: string | undefined;
  /** The seeds' addresses for the next attempt. */
  #prepared: Promise<readonly string[]> | undefined;
  #nextAttempt: NodeJS.Timeout | undefined;
  #secondJoin: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: JoinerOptions) {
    this.#options = options;
  }

  /** Call this after every refresh. */
  observe(records: readonly MemberRecord[]): void {
    const { node, log } = this.#options;
    const present = records.filter(({ Status }) => Status === 'alive' || Status === 'leaving');
    const others = present.filter(({ Name }) => Name !== node);
    const alone = others.length === 0;
    this.#present = new Set(addressesOf(present));
    if (!alone) this.#known = addressesOf(others);
    const lacksBackends =
      present.some(({ Name, Tags }) => Name === node && Tags['role'] === 'balancer') &&
      !others.some(({ Status, Tags }) => Status === 'alive' && Tags['role'] === BACKEND);
    if (lacksBackends && !this.#lacksBackends && !this.#alone) this.#schedule(MAX_RETRY_MS);
    this.#lacksBackends = lacksBackends;
    if (alone === this.#alone) return;
    this.#alone = alone;
    this.#backoff.reset();
    if (alone) {
      log.info({ others: 0 }, 'no other member is left');
      this.#reportAloneAt = performance.now() + ALONE_REPORTED_MS;
      this.#schedule(0);
    } else {
      log.info({ others: others.length }, 'joined the cluster');
      this.#setProblem(undefined);
    }
    this.#scheduleSecondJoin();
  }

  /** Starts resolving the seeds for the first attempt. Call this early, because DNS may be slow. */
  prepare(): void {
    this.#prepared = this.#options.resolveSeeds();
  }

  /** Resolves when the attempt is over, successful or not. */
  async attempt(): Promise<void> {
    await this.#attempts.run();
  }

  /** Stops all join attempts. */
  close(): void {
    this.#closed = true;
    clearTimeout(this.#nextAttempt);
    clearTimeout(this.#secondJoin);
  }

  async #attempt(): Promise<void> {
    this.#joinError = undefined;
    if (this.#alone) await this.#joinAll(this.#known);
    const resolving = this.#prepared ?? this.#options.resolveSeeds();
    this.#prepared = undefined;
    const addresses = await resolving;
    await this.#joinAll(addresses);
    this.#forgetMismatchesExcept([...this.#known, ...addresses]);
    const [mismatch] = this.#mismatches.values();
    this.#setProblem(this.#alone ? mismatch?.problem : undefined);
    if (this.#alone && performance.now() >= this.#reportAloneAt) this.#reportAlone(addresses);
    this.#schedule(this.#alone || this.#lacksBackends ? this.#backoff.next() : SEEDS_CHECK_MS);
  }

  #forgetMismatchesExcept(addresses: readonly string[]): void {
    for (const address of this.#mismatches.keys()) {
      if (!addresses.includes(address)) this.#mismatches.delete(address);
    }
  }

  #setProblem(problem: string | undefined): void {
    if (this.#closed || problem === this.#problem) return;
    this.#problem = problem;
    this.#options.onProblem(problem);
  }

  #reportAlone(seedAddresses: readonly string[]): void {
    this.#reportAloneAt = Number.POSITIVE_INFINITY;
    const { seeds, log } = this.#options;
    const others = seedAddresses.filter((address) => !this.#present.has(address));
    const reason = this.#joinError ?? this.#problem;
    const silence = others.length === 0 ? 'the seeds resolve to no other node' : 'no seed is responding';
    const why = reason === undefined ? silence : 'no other node accepts this one';
    log.info({ seeds, addresses: others, reason }, `not joined yet: ${why}`);
  }

  /**
   * Joins the addresses one at a time, until each is either a member or has been tried. One join discovers
   * every member that the peer knows, whereas passing several addresses would cost a full sync for each.
   */
  async #joinAll(addresses: readonly string[]): Promise<void> {
    const isDue = (address: string) => performance.now() >= (this.#mismatches.get(address)?.retryAt ?? 0);
    let untried = shuffled(addresses.filter(isDue));
    while (!this.#closed) {
      untried = untried.filter((address) => !this.#present.has(address));
      const probed = untried.slice(0, PROBES_AT_ONCE);
      if (probed.length === 0) return;
      const address = await this.#firstReachable(probed);
      if (this.#closed) return;
      untried = untried.filter((each) => (address ? each !== address : !probed.includes(each)));
      if (address !== undefined) await this.#join(address);
      else for (const each of probed) this.#mismatches.delete(each);
    }
  }

  #scheduleSecondJoin(): void {
    clearTimeout(this.#secondJoin);
    if (this.#closed || this.#alone) return;
    this.#secondJoin = setTimeout(() => void this.#joinAgain(), SECOND_JOIN_MS);
  }

  async #joinAgain(): Promise<void> {
    const address = await this.#firstReachable(shuffled(this.#known).slice(0, PROBES_AT_ONCE));
    const isDone = address !== undefined && !this.#closed && (await this.#join(address));
    if (!isDone) this.#scheduleSecondJoin();
  }

  /** @returns whether the join succeeded */
  async #join(address: string): Promise<boolean> {
    const { join, refresh, keyMismatch, log } = this.#options;
    try {
      await join([address]);
      this.#mismatches.delete(address);
      await refresh();
      return true;
    } catch (error) {
      this.#joinError = messageOf(error);
      const problem = keyMismatch.notice(address, this.#joinError);
      if (problem === undefined) this.#mismatches.delete(address);
      else this.#mismatches.set(address, { problem, retryAt: performance.now() + KEY_RETRY_MS });
      log.debug({ address, reason: this.#joinError }, 'could not join');
      return false;
    }
  }

  async #firstReachable(addresses: readonly string[]): Promise<string | undefined> {
    const probes = addresses.map(async (address) => {
      if (await this.#options.isReachable(address)) return address;
      throw new Error(`${address} is not responding`);
    });
    return await Promise.any(probes).catch(() => undefined);
  }

  #schedule(pauseMs: number): void {
    clearTimeout(this.#nextAttempt);
    if (this.#closed) return;
    this.#nextAttempt = setTimeout(() => void this.attempt(), pauseMs);
  }
}

function addressesOf(records: readonly MemberRecord[]): string[] {
  return records.map(endpointOf).filter((address) => address !== undefined);
}

/** A random order, so that not all nodes join through the same one. */
function shuffled<T>(items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, at: Math.random() }))
    .sort((a, b) => a.at - b.at)
    .map(({ item }) => item);
}
