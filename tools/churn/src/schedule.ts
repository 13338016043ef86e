import { between, oneOf, type Random, seeded } from './random.ts';

/** The changes and faults that are injected under load. */
export const DISTURBANCES = [
  /** A new node joins. */
  'join',
  /** A node is stopped, as `docker stop` does. */
  'stop',
  /** A node's container is killed with SIGKILL and replaced. */
  'kill',
  /** A process is killed with SIGKILL. */
  'crash app',
  'crash node handler',
  'crash node serf',
  'crash balancer handler',
  'crash balancer serf',
  'crash haproxy',
  /** The balancer's template changes, which requires a reload. */
  'reload',
] as const;

export type Disturbance = (typeof DISTURBANCES)[number];

/** The number of disturbances of each kind. */
export type Totals = Readonly<Record<Disturbance, number>>;

export interface Due {
  readonly what: Disturbance;
  /** The offset from the start of the run, in ms. */
  readonly at: number;
  /** A random number in [0, 1) that selects the target among the eligible nodes. */
  readonly draw: number;
}

export interface NodeLimits {
  readonly initial: number;
  /** The minimum number of nodes after a stop. */
  readonly least: number;
  /** The maximum number of nodes after a join. */
  readonly most: number;
}

/**
 * Returns a deterministic schedule with exactly these totals. The disturbances are evenly spaced with some
 * jitter, in an order that keeps the number of nodes within its limits.
 * @throws RangeError if there is no such order
 */
export function schedule(totals: Totals, durationMs: number, limits: NodeLimits, seed: number): Due[] {
  const random = seeded(seed);
  const order = orderOf(totals, limits, random);
  const slot = durationMs / order.length;
  return order.map((what, index) => ({
    what,
    at: Math.round((index + between(random, 10, 90) / 100) * slot),
    draw: random(),
  }));
}

function orderOf(totals: Totals, { initial, least, most }: NodeLimits, random: Random): Disturbance[] {
  const left = { ...totals };
  const order: Disturbance[] = [];
  let nodes = initial;
  for (;;) {
    const rest = DISTURBANCES.filter((what) => left[what] > 0);
    if (rest.length === 0) return order;
    const possible = rest.filter(
      (what) => (what !== 'join' || nodes < most) && (what !== 'stop' || nodes > least),
    );
    // Weight each kind by its remaining count, so that no kind accumulates at the end.
    const what = oneOf(
      random,
      possible.flatMap((each) => Array<Disturbance>(left[each]).fill(each)),
    );
    if (what === undefined) {
      throw new RangeError(
        `${totals.join} joins and ${totals.stop} stops do not fit together: starting from ${initial} nodes, the count must stay between ${least} and ${most}`,
      );
    }
    left[what] -= 1;
    nodes += what === 'join' ? 1 : what === 'stop' ? -1 : 0;
    order.push(what);
  }
}
