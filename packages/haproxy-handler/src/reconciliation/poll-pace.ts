/** Timeouts and health checks follow a change for this many ticks. */
const TICKS_AFTER_CHANGE = 15;
const TICKS_WHILE_IDLE = 5;

/** Decides at which ticks HAProxy's state is read. Without requests and changes, most are skipped. */
export class PollPace {
  #busyTicks = TICKS_AFTER_CHANGE;
  #skipped = 0;

  noteChange(): void {
    this.#busyTicks = TICKS_AFTER_CHANGE;
  }

  noteRequest(): void {
    this.#busyTicks ||= 1;
  }

  /** Call it once for each tick. */
  isDue(): boolean {
    if (this.#busyTicks > 0) this.#busyTicks--;
    else if (++this.#skipped < TICKS_WHILE_IDLE) return false;
    this.#skipped = 0;
    return true;
  }
}
