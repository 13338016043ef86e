/**
 * A rejection is reported only after this delay, because a new node may not have its tags yet, and routes may
 * move between services that start together.
 */
const LASTING_MS = 3_000;

interface Known {
  readonly since: number;
  /** The nodes for which it was reported. */
  readonly reported: Set<string>;
}

/** Tracks rejections that persist, and reports each one once per node. */
export class LastingRejections<T extends { readonly nodes: readonly string[] }> {
  #known = new Map<string, Known>();

  /**
   * @param rejections all current rejections
   * @returns those to report, each with its unreported `nodes`; `isNew` is false if it has already been
   *   reported for other nodes
   */
  update(rejections: readonly T[], now: number): { rejection: T; nodes: string[]; isNew: boolean }[] {
    const before = this.#known;
    this.#known = new Map();
    return rejections.flatMap((rejection) => {
      const key = JSON.stringify({ ...rejection, nodes: undefined });
      const known = before.get(key) ?? { since: now, reported: new Set() };
      this.#known.set(key, known);
      if (now - known.since < LASTING_MS) return [];
      const isNew = known.reported.size === 0;
      const nodes = rejection.nodes.filter((node) => !known.reported.has(node));
      for (const node of nodes) known.reported.add(node);
      return nodes.length === 0 ? [] : [{ rejection, nodes, isNew }];
    });
  }
}
