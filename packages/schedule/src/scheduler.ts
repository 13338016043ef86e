import { isDeepStrictEqual } from 'node:util';
import { type Contents, clearRequest, readDirectory, writeState } from './directory.ts';
import { tryWithLock } from './lock.ts';
import { adopted, type Due, isAhead, nextDue, type Run, type State, withRun } from './state.ts';
import type { ScheduleStatus } from './status.ts';
import type { Times } from './times.ts';

/** Polling notices requests, the runs of other schedulers, and a clock that jumps. */
const POLL_MS = 1_000;
/** The longest delay after losing the lock. */
const BACKOFF_MS = 200;

export interface SchedulerOptions extends Times {
  /** It must exist on a local file system. Its path has at most 80 bytes, because it contains Unix sockets. */
  readonly directory: string;
  readonly timeoutMs: number;
  /** How long the work of a scheduler that has died may continue. No run starts in that time. Default: 0. */
  readonly orphanMs?: number;
  /**
   * Does the work, and rejects if that fails; the message is stored. When the signal aborts, it has to stop the work
   * before it settles, because the next run may then start.
   */
  task(signal: AbortSignal, run: Run): Promise<void>;
  /** Receives the first status and every change, including those that other schedulers cause. */
  onStatus(status: ScheduleStatus): void;
}

interface View extends Contents {
  readonly now: number;
  readonly state: State;
  readonly due: Due | undefined;
  readonly isDue: boolean;
}

/**
 * Runs a task at cron times. Among the schedulers that share a directory, each run starts at most once, and runs never
 * overlap. A scheduler only reports the status until `start` is called.
 */
export class Scheduler {
  readonly #options: SchedulerOptions;
  readonly #closing = new AbortController();
  readonly #polling: Promise<void>;
  #wake: (() => void) | undefined;
  #since = Date.now();
  #isStarted = false;
  /** Whether it has stored its schedule, from which a successor learns what was missed. */
  #isRegistered = false;
  /** Set while it wants or holds the lock. */
  #turn: Promise<void> | undefined;
  /** The earliest start of its next turn, on the monotonic clock. */
  #retryAt = 0;
  #hasState = false;
  /** A run that was found without its scheduler, and when it is over on the monotonic clock. */
  #orphan: { readonly number: number; readonly endsAt: number } | undefined;
  #error: string | undefined;
  #status: ScheduleStatus | undefined;
  /** Time zone arithmetic is too slow for every poll. */
  #cached: { readonly key: string; readonly due: Due | undefined } | undefined;

  constructor(options: SchedulerOptions) {
    this.#options = options;
    this.#polling = this.#poll();
  }

  start(): void {
    this.#isStarted = true;
    this.#isRegistered = false;
    this.#wake?.();
  }

  /** Starts no more runs until `start`. Resolves when its current run has finished. */
  async drain(): Promise<void> {
    this.#isStarted = false;
    await this.#turn;
  }

  /** Interrupts its current run, and stops for good. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#wake?.();
    await Promise.all([this.drain(), this.#polling]);
  }

  async #poll(): Promise<void> {
    while (!this.#closing.signal.aborted) {
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      const delayMs = await this.#check();
      const timer = setTimeout(() => this.#wake?.(), delayMs);
      await woken;
      clearTimeout(timer);
    }
  }

  /** @returns the delay until the next check, in ms */
  async #check(): Promise<number> {
    const view = await this.#read().catch((error: Error) => {
      this.#error = error.message;
      return undefined;
    });
    this.#publish(view);
    if (!view || !this.#isStarted || this.#turn) return POLL_MS;
    if (!this.#needsTurn(view)) return Math.min(POLL_MS, view.due ? view.due.startsAt - Date.now() : POLL_MS);
    if (performance.now() < this.#retryAt) return this.#retryAt - performance.now();
    this.#turn = this.#takeTurn(view);
    return POLL_MS;
  }

  async #read(): Promise<View> {
    const contents = await readDirectory(this.#options.directory);
    const now = Date.now();
    // If the state is lost, any time until now may have had its run.
    this.#since = this.#hasState && !contents.stored ? now : Math.min(this.#since, now);
    this.#hasState = contents.stored !== undefined;
    const state = adopted(contents.stored, this.#options, this.#since, now);
    const key = `${state.handledUntil} ${this.#since}`;
    if (this.#cached?.key !== key) this.#cached = { key, due: nextDue(state, this.#since) };
    const { due } = this.#cached;
    return { ...contents, now, state, due, isDue: due !== undefined && due.startsAt <= now };
  }

  #needsTurn({ stored, now, isDue, isRequested }: View): boolean {
    if (isDue || isRequested || !this.#isRegistered || this.#error !== undefined) return true;
    // Only the lock shows whether the scheduler of a run is still alive.
    return !stored || isRunning(stored) || isAhead(stored.handledUntil, now);
  }

  async #takeTurn({ state }: View): Promise<void> {
    try {
      const hadLock = await tryWithLock(this.#options.directory, () => this.#advance());
      if (!hadLock)
        this.#retryAt = performance.now() + Math.random() * (isRunning(state) ? POLL_MS : BACKOFF_MS);
    } catch (error) {
      this.#error = (error as Error).message;
      this.#retryAt = performance.now() + POLL_MS;
    }
    this.#turn = undefined;
    this.#wake?.();
  }

  /** Runs under the lock. A run is stored before it starts, so that a crash cannot repeat it. */
  async #advance(): Promise<void> {
    const { directory, timeoutMs } = this.#options;
    const view = await this.#read();
    if (!this.#isStarted) return;
    const { now, due, isDue, isPaused, isRequested } = view;
    const [last] = view.state.runs;
    if (last?.outcome === 'running' && this.#mayContinue(last)) {
      this.#retryAt = performance.now() + POLL_MS;
      return;
    }
    let state = isDue ? { ...view.state, handledUntil: now } : view.state;
    if (last?.outcome === 'running') state = withRun(state, { ...last, outcome: 'interrupted' });
    const isScheduled = due !== undefined && isDue && !isPaused;
    if (!isScheduled && !isRequested) return await this.#store(state);

    const run: Run = {
      number: (last?.number ?? 0) + 1,
      isRequested,
      ...(isScheduled && { scheduledAt: due.scheduledAt }),
      startedAt: now,
      deadline: now + timeoutMs,
      outcome: 'running',
    };
    await this.#store(withRun(state, run));
    if (isRequested) await clearRequest(directory);
    this.#wake?.();
    const result = await this.#run(run);
    await this.#store(withRun(state, { ...run, ...result, endedAt: Date.now() }));
  }

  #mayContinue({ number }: Run): boolean {
    if (this.#orphan?.number !== number)
      this.#orphan = { number, endsAt: performance.now() + (this.#options.orphanMs ?? 0) };
    return performance.now() < this.#orphan.endsAt;
  }

  async #store(state: State): Promise<void> {
    await writeState(this.#options.directory, state);
    this.#isRegistered = true;
    this.#error = undefined;
  }

  /** Work that was told to stop has not succeeded, even if it exits cleanly. */
  async #run(run: Run): Promise<Pick<Run, 'outcome' | 'reason'>> {
    const { signal: closing } = this.#closing;
    const stop = new AbortController();
    const interrupt = () => stop.abort();
    const timer = setTimeout(interrupt, this.#options.timeoutMs);
    closing.addEventListener('abort', interrupt);
    try {
      if (closing.aborted) return { outcome: 'interrupted' };
      await this.#options.task(stop.signal, run);
      if (!stop.signal.aborted) return { outcome: 'succeeded' };
    } catch (error) {
      if (!stop.signal.aborted) return { outcome: 'failed', reason: (error as Error).message };
    } finally {
      clearTimeout(timer);
      closing.removeEventListener('abort', interrupt);
    }
    return { outcome: closing.aborted ? 'interrupted' : 'timed out' };
  }

  #publish(view: View | undefined): void {
    const { cron, timezone } = this.#options;
    const { isPaused = false, isRequested = false, due, state } = view ?? {};
    const { runs = [], succeededAt } = state ?? this.#status ?? {};
    const status = {
      cron,
      timezone,
      isPaused,
      isRequested,
      ...(due && !isPaused && { nextAt: due.startsAt }),
      runs,
      ...(succeededAt !== undefined && { succeededAt }),
      ...(this.#error !== undefined && { error: this.#error }),
    };
    if (isDeepStrictEqual(status, this.#status)) return;
    this.#status = status;
    this.#options.onStatus(status);
  }
}

function isRunning({ runs }: State): boolean {
  return runs[0]?.outcome === 'running';
}
