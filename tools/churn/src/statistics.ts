/** Summary statistics in the unit of the samples. Without samples, all fields except `count` are NaN. */
export interface Spread {
  readonly count: number;
  readonly median: number;
  readonly p99: number;
  readonly least: number;
  readonly most: number;
}

/** Uses the nearest-rank method. Non-finite values are treated as missing samples and ignored. */
export function spread(values: Iterable<number>): Spread {
  const sorted = [...values].filter(Number.isFinite).sort((a, b) => a - b);
  const at = (share: number) => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN;
  return { count: sorted.length, median: at(0.5), p99: at(0.99), least: at(0), most: at(1) };
}

export const median = (values: Iterable<number>): number => spread(values).median;

/** Rounds to three significant digits, but keeps all digits before the decimal point. */
export function rounded(value: number): number {
  return Number(value.toPrecision(Math.max(3, Math.ceil(Math.log10(Math.abs(value) + 1)))));
}

/** Median and p99 as cells of a table. */
export function middleAndTail(values: Iterable<number> | Spread): [number | string, number | string] {
  const { count, median: middle, p99 } = 'count' in values ? values : spread(values);
  return count === 0 ? ['never', ''] : [rounded(middle), rounded(p99)];
}
