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
}
