import { isDeepStrictEqual } from 'node:util';
import type { ServiceStatus } from './status.ts';
import type { Supervisor } from './supervisor.ts';

/** The logger that the monitor needs. A pino logger satisfies it. */
export interface MonitorLog {
  info(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/**
 * Polling catches changes that produced no event. It is infrequent because it spawns a process per service.
 */
const POLL_INTERVAL_MS = 600_000;
const RETRY_MS = 1_000;
/** The longest backoff, as a multiple of the initial one. */
const MAX_BACKOFF_FACTOR = 8;

/** A service's most recent backoff. All times are in ms. */
export interface Pause {
  readonly startedAt: number;
  readonly durationMs: number;
  /** When the service was started again. */
  readonly endedAt?: number;
}

/** Restarts services whose backoff is over, and reports each change of a status. */
export class ServiceMonitor {
  readonly #supervisor: Supervisor;
  readonly #log: MonitorLog;
  readonly #pauses = new Map<string, Pause>();
  #statuses: readonly ServiceStatus[] = [];
  #onChange: (statuses: readonly ServiceStatus[]) => void = () => undefined;
  #timer: NodeJS.Timeout | undefined;
  #isChecking = false;
  #hasEvent = false;
  #unwatch: (() => void) | undefined;

  constructor(supervisor: Supervisor, log: MonitorLog) {
    this.#supervisor = supervisor;
    this.#log = log;
  }

  /**
   * Starts monitoring. `onChange` receives the statuses of all services, initially and after every change.
   */
  watch(onChange: (statuses: readonly ServiceStatus[]) => void): void {
    this.#onChange = onChange;
    this.#unwatch = this.#supervisor.watch(() => void this.#check());
    void this.#check();
  }

  /** Stops monitoring. Services in backoff stay down until another monitor starts. */
  close(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
    clearTimeout(this.#timer);
  }

  async #check(): Promise<void> {
    if (this.#isChecking) {
      this.#hasEvent = true;
      return;
    }
    this.#isChecking = true;
    clearTimeout(this.#timer);
    this.#hasEvent = false;
    const waitMs = await this.#checkOnce();
    this.#isChecking = false;
    if (this.#unwatch) this.#timer = setTimeout(() => void this.#check(), this.#hasEvent ? 0 : waitMs);
  }

  /** @returns the delay until the next check, in ms */
  async #checkOnce(): Promise<number> {
    try {
      const statuses = await this.#supervisor.statuses();
      if (!this.#unwatch) return 0;
      if (!isDeepStrictEqual(statuses, this.#statuses)) {
        this.#statuses = statuses;
        this.#onChange(statuses);
      }
      const waits = await Promise.all(statuses.map((status) => this.#restartWhenDue(status)));
      return Math.min(POLL_INTERVAL_MS, ...waits);
    } catch (err) {
      this.#log.error({ err }, 'cannot read the status of the s6 services; retrying');
      return RETRY_MS;
    }
  }

  /** @returns the remaining backoff in ms, or Infinity if the service is not backing off */
  async #restartWhenDue(status: ServiceStatus): Promise<number> {
    if (!status.held) return Number.POSITIVE_INFINITY;
    const { name } = status;
    const firstMs = ((await this.#supervisor.backoffSeconds(name)) ?? 0) * 1000;
    const pause = pauseOf(status, this.#pauses.get(name), firstMs);
    const leftMs = msLeft(pause, Date.now());
    if (leftMs > 0) {
      this.#pauses.set(name, pause);
      return leftMs;
    }
    this.#log.info({ held: name, forMs: pause.durationMs }, 'restarting a service after backing off');
    await this.#supervisor.up(name);
    this.#pauses.set(name, { ...pause, endedAt: Date.now() });
    return Number.POSITIVE_INFINITY;
  }
}

/**
 * Computes a service's backoff. It doubles if the service ran for less than twice the previous backoff, and
 * resets otherwise.
 *
 * @param firstMs the initial backoff
 */
export function pauseOf(
  { since }: Pick<ServiceStatus, 'since'>,
  before: Pause | undefined,
  firstMs: number,
): Pause {
  if (before?.startedAt === since) return before;
  const isSoonAgain = before?.endedAt !== undefined && since - before.endedAt < 2 * before.durationMs;
  const durationMs = isSoonAgain ? Math.min(2 * before.durationMs, MAX_BACKOFF_FACTOR * firstMs) : firstMs;
  return { startedAt: since, durationMs };
}

/** Returns 0 if the backoff has elapsed, or if the clock was set back to before it started. */
export function msLeft({ startedAt, durationMs }: Pause, now: number): number {
  return now < startedAt ? 0 : Math.max(0, startedAt + durationMs - now);
}
