import { setTimeout as sleep } from 'node:timers/promises';
import { isMachineBusy } from '@rollcall/handler';
import type { CheckResult } from './check.ts';
import { afterCheck, nextCheckMs, type Readiness } from './readiness.ts';

export interface AppWatchParts {
  /** The readiness before the first check. */
  readonly before: Readiness;
  /** Checks the app once; never rejects. */
  readonly check: (before: Readiness, signal: AbortSignal) => Promise<CheckResult>;
  /** Whether balancers rely on the checks to notice that the app hangs. */
  readonly isWatched?: () => boolean;
  readonly onCheck: (readiness: Readiness, before: Readiness) => void;
}

/** Keeps checking the app, as often as its readiness requires. */
export class AppWatch {
  readonly #parts: AppWatchParts;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  #readiness: Readiness;
  #pause = new AbortController();

  constructor(parts: AppWatchParts) {
    this.#parts = parts;
    this.#readiness = parts.before;
    this.#running = this.#run();
  }

  get readiness(): Readiness {
    return this.#readiness;
  }

  /** Checks now, without waiting for the interval. */
  checkNow(): void {
    this.#pause.abort();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#pause.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#closing.signal.aborted) {
      // Created before the check, so that calling `checkNow` during a check triggers another one.
      this.#pause = new AbortController();
      const result = await this.#parts.check(this.#readiness, this.#closing.signal);
      if (this.#closing.signal.aborted) return;
      const before = this.#readiness;
      this.#readiness = afterCheck(before, result, Date.now());
      this.#parts.onCheck(this.#readiness, before);
      const isWatched = this.#parts.isWatched?.();
      await this.#wait(
        nextCheckMs(this.#readiness, { now: Date.now(), isMachineBusy: isMachineBusy(), isWatched }),
      );
    }
  }

  async #wait(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#pause.signal }).catch(() => undefined);
  }
}
