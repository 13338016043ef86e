import type { Logger } from 'pino';
import { type MemoryCounters, type OutOfMemory, outOfMemoryText } from './out-of-memory.ts';

/** Polling detects kills that do not make an s6 service exit, such as that of an app's worker process. */
const POLL_INTERVAL_MS = 5_000;
/** For this long, a kill is a likely cause of a node's problem. */
const RECENT_MS = 600_000;

/** Notices and logs out-of-memory kills in the container. */
export class MemoryMonitor {
  readonly #read: () => MemoryCounters | undefined;
  readonly #log: Pick<Logger, 'error'>;
  #outOfMemory: OutOfMemory | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** @param known what a previous handler has already logged */
  constructor(read: () => MemoryCounters | undefined, log: Pick<Logger, 'error'>, known?: OutOfMemory) {
    this.#read = read;
    this.#log = log;
    this.#outOfMemory = known;
  }

  /** Undefined until the first kill. */
  get outOfMemory(): OutOfMemory | undefined {
    return this.#outOfMemory;
  }

  watch(onKill: () => void): void {
    this.#timer = setInterval(() => this.check() && onKill(), POLL_INTERVAL_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** @returns whether there was a kill since the last check */
  check(): boolean {
    const counters = this.#read();
    if (!counters || counters.kills <= (this.#outOfMemory?.kills ?? 0)) return false;
    this.#outOfMemory = { ...counters, lastAt: new Date().toISOString() };
    this.#log.error(counters, outOfMemoryText(this.#outOfMemory));
    return true;
  }

  /** Adds a recent kill to a node's problem. */
  explain(problem: string | undefined): string | undefined {
    const last = this.#outOfMemory;
    if (problem === undefined || !last || Date.now() - Date.parse(last.lastAt) > RECENT_MS) return problem;
    return `${problem}; ${outOfMemoryText(last)}`;
  }
}
