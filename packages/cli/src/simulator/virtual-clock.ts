interface Timer {
  readonly at: number;
  readonly fire: () => void;
}

/** A command that takes longer than this hangs. */
const HANG_MS = 3_600_000;

/** Time that passes only when everything waits, and then jumps to the next timer. */
export class VirtualClock {
  now = 0;
  #timers: Timer[] = [];

  /** Like `setTimeout` in node:timers/promises. */
  readonly sleep = <T = void>(ms: number, value?: T, { signal }: { signal?: AbortSignal } = {}): Promise<T> =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = () => reject(signal?.reason);
      signal?.addEventListener('abort', abort, { once: true });
      const fire = () => {
        signal?.removeEventListener('abort', abort);
        resolve(value as T);
      };
      const at = this.now + ms;
      this.#timers.splice(this.#timers.findLastIndex((each) => each.at <= at) + 1, 0, { at, fire });
    });

  /** Advances until a promise settles. The remaining timers never fire, as in a process that has exited. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    for (const deadline = this.now + HANG_MS; this.now < deadline; ) {
      await new Promise(setImmediate);
      if (isSettled) {
        this.#timers = [];
        return await promise;
      }
      const timer = this.#timers.shift();
      this.now = timer?.at ?? this.now;
      timer?.fire();
    }
    throw new Error('the command hangs');
  }
}

/** The clock that the simulator's tests put in place of Node's. */
export const clock = new VirtualClock();
