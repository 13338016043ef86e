import { Streak } from './timeouts.ts';

/** A worker is only ready when its app has run for this long: see stays-up.ts in @rollcall/backend. */
const WORKER_STEADY_MS = 2_000;

/**
 * Measures how long the nodes of a wait have all been working. A worker takes jobs before it counts as ready, so that
 * time may overlap with the watch of the nodes that serve requests. Workers alone get no such head start.
 */
export class WatchClock {
  readonly #all: Streak;
  readonly #servers: Streak;

  constructor(now: () => number) {
    this.#all = new Streak(now);
    this.#servers = new Streak(now);
  }

  /** Call this at every check. */
  ms(
    nodes: readonly string[],
    workers: readonly string[],
    missing: readonly { readonly node: string }[],
  ): number {
    const allMs = this.#all.ms(missing.length === 0);
    const serversMs = this.#servers.ms(missing.every(({ node }) => workers.includes(node)));
    return nodes.length === workers.length ? allMs : Math.min(serversMs, allMs + WORKER_STEADY_MS);
  }
}
