import type { Ledger } from '../load/ledger.ts';
import { KINDS, type Kind, kinds, type Lag, type RequestRecord } from '../load/record.ts';
import { DISTURBANCES, type Disturbance } from '../schedule.ts';
import { type Spread, spread } from '../statistics.ts';
import { type Harmed, judge } from './judge.ts';
import { type JoinLogs, type Stages, stagesOf } from './stages.ts';
import { nodesSeen, type Timings, timingsOf } from './timings.ts';
import { isUnder, overlaps, type Window } from './window.ts';

/** With fewer than 100 joins, the slowest one determines the p99, so the report shows what overlapped with it. */
const SLOW_JOINS_MAX = 3;

/** Counts of retried and lost requests. */
interface Fates {
  /** Requests that succeeded when the client retried them after a broken or refused connection. */
  readonly repeated: number;
  /** Lost requests with an idempotent method (RFC 9110, 9.2.2). */
  readonly lostIdempotent: number;
  readonly lostOther: number;
}

export interface KindRow extends Fates {
  readonly kind: Kind;
  readonly sent: number;
  readonly right: number;
}

export interface DisturbanceRow extends Fates {
  readonly what: Disturbance;
  readonly count: number;
  /** The number of requests in flight at any time during these disturbances. */
  readonly requests: number;
}

/** A disturbance that did not complete, for example because a node never entered rotation. */
export interface Failure {
  readonly what: Disturbance;
  readonly why: string;
}

/** A join with a long delay between the app's first passed check and its first response. */
export interface SlowJoin {
  readonly node: string;
  readonly ms: number;
  /** The other disturbances during that delay. */
  readonly beside: readonly Window[];
}

/** The observations of a run, other than its requests. */
export interface Observed {
  /** The number of balancers that clients use. */
  readonly balancers: number;
  readonly windows: readonly Window[];
  readonly failures: readonly Failure[];
  /** The times from `docker run` to the app's first response in a plain container, in ms. */
  readonly plainRuns: readonly number[];
  readonly joins: readonly JoinLogs[];
  readonly lag: Lag;
  /** The number of HAProxy reloads that the handlers logged. */
  readonly reloads: number;
}

/** The results of a run. */
export interface Summary {
  readonly balancers: number;
  readonly kinds: readonly KindRow[];
  readonly disturbances: readonly DisturbanceRow[];
  /** All lost or retried requests. */
  readonly harmed: readonly Harmed[];
  /** The subset of `harmed` that was avoidable. */
  readonly broken: readonly Harmed[];
  readonly failures: readonly Failure[];
  readonly measures: Readonly<Record<keyof Timings | 'plainRunToFirstAnswer', Spread>>;
  readonly stages: Stages;
  readonly slowestJoins: readonly SlowJoin[];
  readonly lag: Lag;
  readonly reloads: { readonly count: number; readonly expected: number };
}

export function summarise(ledger: Ledger, observed: Observed): Summary {
  const { balancers, windows, failures, plainRuns, joins, lag, reloads } = observed;
  const harmed = judge(ledger.harmed(), windows, balancers);
  const timings = timingsOf(ledger, windows);
  return {
    balancers,
    kinds: kindRows(ledger),
    disturbances: disturbanceRows(ledger, windows, harmed),
    harmed,
    broken: harmed.filter(({ excuse }) => excuse === undefined),
    failures,
    measures: {
      runToFirstAnswer: spread(timings.runToFirstAnswer),
      plainRunToFirstAnswer: spread(plainRuns),
      readyToFirstAnswer: spread(timings.readyToFirstAnswer),
      stopToLastRequest: spread(timings.stopToLastRequest),
      stopToEnd: spread(timings.stopToEnd),
    },
    stages: stagesOf(joins, nodesSeen(ledger)),
    slowestJoins: slowestJoins(ledger, windows).slice(0, SLOW_JOINS_MAX),
    lag,
    reloads: { count: reloads, expected: windows.filter(({ what }) => what === 'reload').length },
  };
}

/** Whether the run met all guarantees. */
export function isKept({ broken, failures, reloads }: Summary): boolean {
  return broken.length === 0 && failures.length === 0 && reloads.count <= reloads.expected;
}

function kindRows(ledger: Ledger): KindRow[] {
  const sent = new Map<Kind, number>();
  for (const { kind } of ledger) sent.set(kind, (sent.get(kind) ?? 0) + 1);
  const harmed = ledger.harmed();
  return kinds.flatMap((kind) => {
    const count = sent.get(kind);
    if (count === undefined) return [];
    const fates = fatesOf(harmed.filter((record) => record.kind === kind));
    return [{ kind, sent: count, right: count - fates.lostIdempotent - fates.lostOther, ...fates }];
  });
}

/** Counts the outcomes of the requests in flight during each kind of disturbance that occurred. */
export function disturbanceRows(
  records: Iterable<RequestRecord>,
  windows: readonly Window[],
  harmed: readonly Harmed[],
): DisturbanceRow[] {
  return DISTURBANCES.flatMap((what) => {
    const own = windows.filter((window) => window.what === what);
    if (own.length === 0) return [];
    let requests = 0;
    for (const record of records) if (own.some((window) => isUnder(window, record))) requests += 1;
    // A loss caused by a kill must not also count against a concurrent join.
    const met = harmed.filter(({ during, excuse }) =>
      (excuse ? [excuse] : during).some((window) => window.what === what),
    );
    return [{ what, count: own.length, requests, ...fatesOf(met.map(({ record }) => record)) }];
  });
}

function fatesOf(harmed: readonly RequestRecord[]): Fates {
  const lost = harmed.filter(({ outcome }) => outcome === 'lost');
  const lostIdempotent = lost.filter(({ kind }) => KINDS[kind].repeatable).length;
  return { repeated: harmed.length - lost.length, lostIdempotent, lostOther: lost.length - lostIdempotent };
}

/** Returns the joins, slowest first. Nodes that never responded are omitted. */
function slowestJoins(records: Iterable<RequestRecord>, windows: readonly Window[]): SlowJoin[] {
  const seen = nodesSeen(records);
  return windows
    .flatMap((join): SlowJoin[] => {
      const until = seen.get(join.node)?.firstEnd;
      if (join.what !== 'join' || join.readyAt === undefined || until === undefined) return [];
      const span = { from: join.readyAt, until };
      const beside = windows.filter((other) => other !== join && overlaps(other, span));
      return [{ node: join.node, ms: until - join.readyAt, beside }];
    })
    .sort((one, other) => other.ms - one.ms);
}
