import { Streak } from './timeouts.ts';

/** Measures how long each new node of a rollout has been ready without a break, across all of its waits. */
export class ReadyTimes {
  readonly #now: () => number;
  readonly #streaks = new Map<string, Streak>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Call this at every check. @returns the time of each node in ms */
  record(nodes: readonly string[], missing: readonly { readonly node: string }[]): Map<string, number> {
    return new Map(
      nodes.map((node) => {
        const streak = this.#streaks.get(node) ?? new Streak(this.#now);
        this.#streaks.set(node, streak);
        return [node, streak.ms(!missing.some((each) => each.node === node))];
      }),
    );
  }
}
