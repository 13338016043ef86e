import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type Deferred, defer } from './deferred.ts';
import { isMembershipError, messageOf } from './errors.ts';
import type { Log } from './log.ts';

type RawTags = Readonly<Record<string, string>>;

export interface TagReconcilerOptions {
  /** Sets tags at the agent and deletes others; resolves late, when they have been gossiped. */
  apply(tags: RawTags, deleted: readonly string[]): Promise<void>;
  /** Reads the agent's record, which ends in a call of `observe`; never rejects. */
  refresh(): Promise<void>;
  log: Log;
}

interface Waiter extends Deferred<void> {
  readonly tags: RawTags;
}

/** Keeps the agent's tags as desired. A restarted agent has forgotten them, and gets them again. */
export class TagReconciler {
  readonly #options: TagReconcilerOptions;
  #desired: RawTags | undefined;
  /** As of the last refresh. */
  #current: RawTags | undefined;
  /** Sent to the agent, and neither seen in its record nor refused yet. */
  #pending: RawTags | undefined;
  /** In the order in which their tags were desired. */
  readonly #waiters: Waiter[] = [];

  constructor(options: TagReconcilerOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the agent's own record shows these tags, or later ones that replaced them. Rejects with `RPC_REFUSED`
   * when the agent rejects them.
   */
  set(tags: RawTags): Promise<void> {
    this.#desired = tags;
    this.#reconcile();
    return this.settled();
  }

  /** Resolves when the agent has the tags that are desired now, or later ones; at once when none are. */
  settled(): Promise<void> {
    if (this.#desired === undefined || this.#isSettled()) return Promise.resolve();
    const waiter = { tags: this.#desired, ...defer<void>() };
    this.#waiters.push(waiter);
    return waiter.promise;
  }

  /** To be called at each refresh with the tags of the agent's own record; undefined when it has none. */
  observe(current: RawTags | undefined): void {
    this.#current = current;
    if (isDeepStrictEqual(current, this.#pending)) this.#pending = undefined;
    this.#reconcile();
  }

  close(reason: Error): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(reason);
  }

  #isSettled(): boolean {
    return this.#pending === undefined && isDeepStrictEqual(this.#current, this.#desired);
  }

  #reconcile(): void {
    // While tags are pending, the agent may still replace what it shows by them.
    if (!this.#current || !this.#desired || this.#pending) return;
    if (this.#isSettled()) {
      for (const waiter of this.#waiters.splice(0)) waiter.resolve();
    } else {
      for (const waiter of this.#takeWaitersFor(this.#current)) waiter.resolve();
      // A copy, told apart by identity: a restarted agent may get the same tags before the answer of the last one is
      // handled.
      void this.#apply({ ...this.#desired }, this.#current);
    }
  }

  /** Those who wait for these tags, or for earlier ones. */
  #takeWaitersFor(tags: RawTags): Waiter[] {
    const last = this.#waiters.findLastIndex((waiter) => isDeepStrictEqual(waiter.tags, tags));
    return this.#waiters.splice(0, last + 1);
  }

  async #apply(tags: RawTags, current: RawTags): Promise<void> {
    this.#pending = tags;
    void this.#pollWhilePending(tags);
    const deleted = Object.keys(current).filter((key) => !(key in tags));
    try {
      await this.#options.apply(tags, deleted);
      if (this.#pending !== tags) return;
      this.#pending = undefined;
      await this.#options.refresh();
    } catch (error) {
      // Once the tags are in the agent's record, only the wait for their gossip has failed.
      if (this.#pending === tags && isMembershipError(error, 'RPC_REFUSED')) {
        this.#options.log.warn({ tags, reason: messageOf(error) }, 'the agent rejected the tags');
        for (const waiter of this.#takeWaitersFor(tags)) waiter.reject(error);
      }
    } finally {
      if (this.#pending === tags) this.#pending = undefined;
    }
  }

  /** The agent has new tags after a few ms, and answers only when they have been gossiped. */
  async #pollWhilePending(tags: RawTags): Promise<void> {
    for (let ms = 1; ; ms *= 2) {
      await pause(ms, undefined, { ref: false });
      if (this.#pending !== tags) return;
      await this.#options.refresh();
    }
  }
}
