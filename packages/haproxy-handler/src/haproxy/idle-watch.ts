import { setTimeout as pause } from 'node:timers/promises';
import type { HaproxyState } from './state.ts';

/** The poll interval while a caller is waiting. */
const READ_EVERY_MS = 40;

/** Waits until a server has no requests in flight. Concurrent callers share each poll of HAProxy. */
export class IdleWatch {
  readonly #read: () => Promise<HaproxyState>;
  #next: Promise<HaproxyState | undefined> | undefined;

  constructor(read: () => Promise<HaproxyState>) {
    this.#read = read;
  }

  /**
   * Resolves to 0 as soon as no worker has a request in flight to the server, or to the last count when the
   * signal aborts. Until HAProxy has responded, the count is assumed to be 1.
   */
  async untilIdle(name: string, signal: AbortSignal): Promise<number> {
    let inFlight = 1;
    while (!signal.aborted) {
      const state = await this.#shared();
      if (state) inFlight = inFlightAt(state, name);
      if (inFlight === 0) return 0;
    }
    return inFlight;
  }

  /** Whether the next poll shows no requests in flight to the server. */
  async isIdle(name: string): Promise<boolean> {
    const state = await this.#shared();
    return state !== undefined && inFlightAt(state, name) === 0;
  }

  #shared(): Promise<HaproxyState | undefined> {
    this.#next ??= pause(READ_EVERY_MS)
      .then(this.#read)
      .catch(() => undefined)
      .finally(() => {
        this.#next = undefined;
      });
    return this.#next;
  }
}

export function inFlightAt({ servers }: HaproxyState, name: string): number {
  // A node that has changed its service may still be in two backends.
  let sum = 0;
  for (const server of servers.values()) if (server.name === name) sum += server.inFlight;
  return sum;
}
