/** Decides whether the new nodes of a service fail clearly more requests than the old ones. */
import type { ResponseCount } from '@rollcall/haproxy-handler';

/** Fewer errors prove nothing. */
const ERRORS_MIN = 5;
/** With much traffic, even a tiny difference is significant. A rollback takes twice the odds and two points more. */
const ODDS_RATIO_MIN = 2;
const DIFFERENCE_MIN = 0.02;
/** In standard errors. It is stricter than the usual 1.96, because the comparison is repeated while counts grow. */
const Z_CERTAIN = 3.3;
/** Errors that also occur on the old nodes come in runs more often than the normal approximation predicts. */
const Z_CERTAIN_IF_FLAKY = 4.5;
const Z_LIKELY = 2;

/** The responses to requests that are alike. */
export interface Samples {
  /** Of the old nodes, shortly before the deploy. */
  readonly before: ResponseCount;
  /** Of the old nodes, since the deploy began. */
  readonly old: ResponseCount;
  readonly new: ResponseCount;
}

export function sum(counts: readonly ResponseCount[]): ResponseCount {
  return {
    responses: counts.reduce((total, { responses }) => total + responses, 0),
    errors: counts.reduce((total, { errors }) => total + errors, 0),
  };
}

/** Each stratum is compared only with itself, so a change in what clients request makes no difference. */
export function isClearlyWorse(strata: readonly Samples[]): boolean {
  const errors = (side: keyof Samples) => sum(strata.map((each) => each[side])).errors;
  if (errors('new') < ERRORS_MIN) return false;
  const overall = compare(strata.map((each) => [each.new, sum([each.before, each.old])]));
  const zMin = errors('before') + errors('old') > 0 ? Z_CERTAIN_IF_FLAKY : Z_CERTAIN;
  if (!overall.isMuchHigher || overall.z < zMin) return false;
  // A dependency that fails during the deploy makes the old nodes fail, too.
  if (errors('old') > 0 && compare(strata.map((each) => [each.new, each.old])).z < Z_CERTAIN) return false;
  // Round robin may send all requests of a kind that failed before to the new nodes. Then the total stays the same.
  return (
    errors('before') === 0 ||
    compare(strata.map((each) => [sum([each.old, each.new]), each.before])).z >= Z_LIKELY
  );
}

/**
 * Cochran's test for stratified proportions, with the Mantel-Haenszel estimates of their difference and odds ratio. For one
 * pair, it is the two-proportion z-test. `z` is 0 when there is nothing to compare.
 */
function compare(pairs: readonly (readonly [ResponseCount, ResponseCount])[]): {
  z: number;
  isMuchHigher: boolean;
} {
  let [weights, higher, lower, variance] = [0, 0, 0, 0];
  for (const [one, other] of pairs) {
    if (one.responses === 0 || other.responses === 0) continue;
    const weight = 1 / (1 / one.responses + 1 / other.responses);
    const [p, q, pooled] = [share(one), share(other), share(sum([one, other]))];
    weights += weight;
    higher += weight * p * (1 - q);
    lower += weight * q * (1 - p);
    variance += weight * pooled * (1 - pooled);
  }
  return {
    z: variance > 0 ? (higher - lower) / Math.sqrt(variance) : 0,
    isMuchHigher: higher - lower >= DIFFERENCE_MIN * weights && higher >= ODDS_RATIO_MIN * lower,
  };
}

export function share({ responses, errors }: ResponseCount): number {
  return responses === 0 ? 0 : errors / responses;
}
