/** A check inspects each container that is waited for. */
const PAUSE_MS = 200;
/** While ready nodes are watched, their exits and failed responses are counted between checks. */
const WATCH_PAUSE_MS = 500;
const PAUSE_MS_MAX = 1_000;

/**
 * Decides how long to pause between checks. Checks are slow when the machine is busy, and pausing as long as they take
 * leaves CPU time for the apps that are starting. A single slow check has usually just connected to a node or probed it.
 */
export class CheckPace {
  #previousMs = 0;

  /**
   * @param checkMs how long the last check took
   * @param dueMs when the wait can end, if that is known
   */
  pauseMs(checkMs: number, dueMs = Number.POSITIVE_INFINITY): number {
    const usualMs = Math.min(checkMs, this.#previousMs);
    this.#previousMs = checkMs;
    const leastMs = Number.isFinite(dueMs) ? WATCH_PAUSE_MS : PAUSE_MS;
    return Math.min(Math.max(leastMs, usualMs), PAUSE_MS_MAX, Math.max(0, dueMs));
  }
}
