import { OneAtATime } from './one-at-a-time.ts';

/**
 * The rest between event-driven refreshes, as a multiple of the last one's duration. This limits refreshing
 * to a third of the time.
 */
const REST_FACTOR = 2;
/**
 * Caps the rest, because a refresh that had to wait for the agent does not predict the cost of the next one.
 */
const MAX_REST_MS = 2_000;
/** Up to this much rest can be deferred, so that a short burst of changes is handled without delay. */
const MAX_DEBT_MS = 100;
/** Events are lost in bursts, so after this many polls without any, the slow interval applies. */
const POLLS_AFTER_EVENT = 15;
export const SLOW_POLL_INTERVAL_MS = 10_000;

export interface RefreshScheduleOptions {
  /** The interval between refreshes that follow an event, in ms. */
  readonly pollIntervalMs: number;
  readonly refresh: () => Promise<void>;
  /** Called when a background refresh fails. */
  readonly onError: (error: unknown) => void;
}

/**
 * Schedules refreshes, one at a time. An event triggers one immediately, subject to a rate limit. It also
 * polls, because events can be lost.
 */
export class RefreshSchedule {
  readonly #options: RefreshScheduleOptions;
  readonly #runs = new OneAtATime(() => this.#refreshOnce());
  #timer: NodeJS.Timeout | undefined;
  /** Whether an event has arrived since the last refresh began. */
  #hasEvent = false;
  #refreshesSinceEvent = 0;
  #restsUntil = Number.NEGATIVE_INFINITY;
  #nextPollAt: number;
  #isRefreshing = false;
  #closed = false;

  constructor(options: RefreshScheduleOptions) {
    this.#options = options;
    this.#nextPollAt = performance.now() + options.pollIntervalMs;
    this.#schedule();
  }

  /**
   * Resolves, or rejects, with a refresh that began no earlier than this call; calls during a refresh share the next
   * one.
   */
  refreshNow(): Promise<void> {
    return this.#runs.run();
  }

  /** Call this for every event. */
  refreshSoon(): void {
    this.#refreshesSinceEvent = 0;
    if (this.#hasEvent) return;
    this.#hasEvent = true;
    if (!this.#isRefreshing) this.#schedule();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
  }

  async #refreshOnce(): Promise<void> {
    clearTimeout(this.#timer);
    this.#hasEvent = false;
    this.#isRefreshing = true;
    const startedAt = performance.now();
    try {
      await this.#options.refresh();
    } finally {
      const endedAt = performance.now();
      const debt = Math.min(Math.max(0, this.#restsUntil - startedAt), MAX_DEBT_MS);
      this.#restsUntil = endedAt + Math.min(debt + REST_FACTOR * (endedAt - startedAt), MAX_REST_MS);
      const isQuiet = ++this.#refreshesSinceEvent > POLLS_AFTER_EVENT;
      this.#nextPollAt = endedAt + (isQuiet ? SLOW_POLL_INTERVAL_MS : this.#options.pollIntervalMs);
      this.#isRefreshing = false;
      this.#schedule();
    }
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#closed) return;
    const dueAt = this.#hasEvent
      ? Math.min(this.#restsUntil - MAX_DEBT_MS, this.#nextPollAt)
      : this.#nextPollAt;
    const waitMs = dueAt - performance.now();
    if (waitMs > 0) this.#timer = setTimeout(() => this.#run(), waitMs);
    else this.#run();
  }

  #run(): void {
    this.refreshNow().catch(this.#options.onError);
  }
}
