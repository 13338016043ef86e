import type { ServiceStatus } from '@rollcall/supervision';
import type { FailedCheck } from './check.ts';

/** This many short runs in a row are a crash loop. */
const RUNS_IN_A_LOOP = 3;
/** A run that lasts this long resets the count of short runs. */
const STABLE_MS = 30_000;
/** A crash loop is over once the current run has lasted this multiple of the longest short run. */
const RECOVERY_FACTOR = 2;
/** The minimum recovery time. It is short, so an app that only crashed until its database was up is ready soon. */
const MIN_RECOVERY_MS = 2_000;

type Status = Pick<ServiceStatus, 'name' | 'up' | 'since'>;

interface History {
  readonly status: Status;
  readonly hasExited: boolean;
  /** The short runs in a row before the current one. */
  readonly shortRuns: number;
  readonly longestMs: number;
}

/**
 * Tracks the exits of an app's s6 services. A check alone cannot detect a crash loop: the app may pass it between two
 * crashes, and a process that it left behind may pass it while the app is down.
 */
export class CrashLoopDetector {
  readonly #names: readonly string[];
  readonly #histories = new Map<string, History>();

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** Takes the statuses of the node's s6 services whenever one changes. */
  observe(statuses: readonly Status[]): void {
    for (const status of statuses.filter(({ name }) => this.#names.includes(name))) {
      this.#histories.set(status.name, nextHistory(this.#histories.get(status.name), status));
    }
  }

  /** Forgets all exits, after the app was stopped on purpose. */
  reset(): void {
    this.#histories.clear();
  }

  /**
   * Why the app is not ready, whatever its check returns; undefined if it may be.
   *
   * @param now ms since the epoch
   */
  failure(now: number): FailedCheck | undefined {
    for (const [name, history] of this.#histories) {
      const problem = describe(history, now);
      if (problem) return { passed: false, problem: `${name} ${problem}`, refused: true };
    }
    return undefined;
  }
}

/** A quick restart or a very short run shows only as a new `since`. */
function nextHistory(before: History | undefined, status: Status): History {
  if (!before) return { status, hasExited: false, shortRuns: 0, longestMs: 0 };
  const last = before.status;
  if (status.since === last.since || (status.up && !last.up)) return { ...before, status };
  const runMs = last.up ? status.since - last.since : 0;
  if (runMs >= STABLE_MS) return { status, hasExited: true, shortRuns: 0, longestMs: 0 };
  const longestMs = Math.max(before.longestMs, runMs);
  return { status, hasExited: true, shortRuns: before.shortRuns + 1, longestMs };
}

/** The messages contain no numbers, because every changed message is logged. */
function describe({ status, hasExited, shortRuns, longestMs }: History, now: number): string | undefined {
  const recoveryMs = Math.min(STABLE_MS, Math.max(MIN_RECOVERY_MS, RECOVERY_FACTOR * longestMs));
  // Use the absolute value, because the clock may be set back.
  const hasRecovered = status.up && Math.abs(now - status.since) >= recoveryMs;
  if (shortRuns >= RUNS_IN_A_LOOP && !hasRecovered) return 'is in a crash loop';
  return hasExited && !status.up ? 'has exited' : undefined;
}
