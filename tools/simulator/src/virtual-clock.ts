import type { Clock } from '@rollcall/deploy';

interface Timer {
  readonly at: number;
  readonly fire: () => void;
}

/** A command that takes longer than this hangs. */
const HANG_MS = 3_600_000;

const awaitsDisk = () => process.getActiveResourcesInfo().some((each) => /^FSReq|CloseReq/.test(each));

/** Time that passes only when everything waits, and then jumps to the next timer. */
export class VirtualClock implements Clock {
  #now: number;
  #timers: Timer[] = [];

  constructor(now: number) {
    this.#now = now;
  }

  readonly now = (): number => this.#now;

  readonly sleep = (ms: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = () => reject(signal?.reason);
      signal?.addEventListener('abort', abort);
      const fire = () => {
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      const at = this.#now + ms;
      this.#timers.splice(this.#timers.findLastIndex((each) => each.at <= at) + 1, 0, { at, fire });
    });

  /**
   * Advances until a promise settles. The remaining timers never fire, as in a process that has exited.
   *
   * @param usesDisk time stands still during each access to a real file
   */
  async run<T>(promise: Promise<T>, usesDisk = false): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    // Real timers, such as those of the test runner, get their turn here.
    await new Promise(setImmediate);
    for (const deadline = this.#now + HANG_MS; !isSettled; ) {
      const timer = this.#timers.shift();
      if (!timer || timer.at > deadline) throw new Error('the command hangs, or waits without its clock');
      this.#now = timer.at;
      timer.fire();
      // A tick runs after all pending promise callbacks, and costs no system call.
      await new Promise(process.nextTick);
      while (usesDisk && awaitsDisk()) await new Promise(setImmediate);
    }
    this.#timers = [];
    return await promise;
  }
}
