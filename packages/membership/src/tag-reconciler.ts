import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type Deferred, defer } from './deferred.ts';
import { isMembershipError, messageOf } from './errors.ts';
import type { Log } from './log.ts';

type RawTags = Readonly<Record<string, string>>;

export interface TagReconcilerOptions {
  /** Sets and deletes the agent's tags. Resolves only after they have been gossiped. */
  apply(tags: RawTags, deleted: readonly string[]): Promise<void>;
  /** Reads the agent's record, which results in a call to `observe`. Never rejects. */
  refresh(): Promise<void>;
  log: Log;
}

interface Waiter extends Deferred<void> {
  readonly tags: RawTags;
}

/** Keeps the agent's tags in the desired state, and reapplies them after an agent restart. */
export class TagReconciler {
  readonly #options: TagReconcilerOptions;
  #desired: RawTags | undefined;
  /** The agent's tags as of the last refresh. */
  #current: RawTags | undefined;
  /** Tags that were sent to the agent, but have neither appeared in its record nor been rejected. */
  #pending: RawTags | undefined;
  /** Ordered by when their tags were set. */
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

  /** Resolves when the agent has the currently desired tags or later ones, or immediately if none are set. */
  settled(): Promise<void> {
    if (this.#desired === undefined || this.#isSettled()) return Promise.resolve();
    const waiter = { tags: this.#desired, ...defer<void>() };
    this.#waiters.push(waiter);
    return waiter.promise;
  }

  /** Call this after every refresh with the agent's own tags, or with undefined if its record is missing. */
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
    // Wait for pending tags, because they may still replace the current ones.
    if (!this.#current || !this.#desired || this.#pending) return;
    if (this.#isSettled()) {
      for (const waiter of this.#waiters.splice(0)) waiter.resolve();
    } else {
      for (const waiter of this.#takeWaitersFor(this.#current)) waiter.resolve();
      // Copy the tags so that attempts differ by identity. A restarted agent may be sent the same tags before
      // the previous response is handled.
      void this.#apply({ ...this.#desired }, this.#current);
    }
  }

  /** Removes and returns the waiters for these tags and for earlier ones. */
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

  /** The agent applies tags within a few ms but responds only after gossiping them, so polling is faster. */
  async #pollWhilePending(tags: RawTags): Promise<void> {
    for (let ms = 1; ; ms *= 2) {
      await pause(ms, undefined, { ref: false });
      if (this.#pending !== tags) return;
      await this.#options.refresh();
    }
  }
}
