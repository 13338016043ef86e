/** The largest value in a bucket is at most 5% above the smallest. One millisecond to one day takes under 400 buckets. */
const BUCKET_WIDTH = Math.log(1.05);

/** Percentiles of non-negative values in bounded memory. Each is a value that was added, at most 5% above the exact one. */
export class Percentiles {
  readonly #buckets = new Map<number, { count: number; largest: number }>();

  add(value: number, count = 1): void {
    const index = Math.floor(Math.log(value) / BUCKET_WIDTH);
    const bucket = this.#buckets.get(index);
    if (bucket) {
      bucket.count += count;
      bucket.largest = Math.max(bucket.largest, value);
    } else {
      this.#buckets.set(index, { count, largest: value });
    }
  }

  addAll(other: Percentiles): void {
    for (const { largest, count } of other.#buckets.values()) this.add(largest, count);
  }

  /** The arguments of `add` that reproduce it. */
  pairs(): [value: number, count: number][] {
    return [...this.#buckets.values()].map(({ largest, count }) => [largest, count]);
  }

  /** Returns a percentile (0 to 100) by the nearest-rank method; undefined without values. */
  at(percent: number): number | undefined {
    const buckets = [...this.#buckets.values()].sort((one, other) => one.largest - other.largest);
    let rank = (percent * buckets.reduce((sum, { count }) => sum + count, 0)) / 100;
    for (const { count, largest } of buckets) {
      rank -= count;
      if (rank <= 0) return largest;
    }
    return undefined;
  }
}
