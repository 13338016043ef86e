/** A histogram whose buckets have inclusive upper bounds, as in Prometheus. */
export class Histogram {
  readonly bounds: readonly number[];
  /** The count per bucket, not cumulative. The last bucket holds the values above every bound. */
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = Array(bounds.length + 1).fill(0);
  }

  get count(): number {
    return this.counts.reduce((sum, each) => sum + each, 0);
  }

  add(value: number): void {
    const index = this.bounds.findIndex((bound) => value <= bound);
    const at = index < 0 ? this.bounds.length : index;
    this.counts[at] = (this.counts[at] ?? 0) + 1;
    this.sum += value;
  }

  /** @param other must have the same bounds */
  addAll(other: Histogram): void {
    for (const [index, count] of other.counts.entries())
      this.counts[index] = (this.counts[index] ?? 0) + count;
    this.sum += other.sum;
  }

  /** Estimates a quantile (0 to 1) by linear interpolation within its bucket; undefined without values. */
  quantile(share: number): number | undefined {
    const { count, bounds } = this;
    if (count === 0) return undefined;
    let before = 0;
    for (const [index, here] of this.counts.entries()) {
      const upper = bounds[index];
      if (upper === undefined) break;
      if (before + here >= share * count && here > 0) {
        const lower = bounds[index - 1] ?? 0;
        return lower + ((upper - lower) * (share * count - before)) / here;
      }
      before += here;
    }
    return bounds.at(-1);
  }
}
