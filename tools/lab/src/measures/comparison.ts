import { median } from '@rollcall/churn';
import { type Followed, follow, harmedIn } from '../comparison/follow.ts';
import { naive, rollcall } from '../comparison/ways.ts';
import { hold } from '../errors.ts';

const OPTIONS = {
  nodes: 2,
  rounds: 1,
  rate: 100,
  mix: { get: 3, 'get-fresh': 3, post: 2, 'post-fresh': 2 },
  settleMs: 2_000,
};

/** For each kind of change, the number of requests in flight during it, and how many were lost or retried. */
type Changes = Readonly<Record<string, { readonly requests: number; readonly failed: number }>>;

/** Compares the naive approach with Rollcall by kind of change: `join`, `stop` and `kill`. */
export interface Comparison {
  /** Requests per second. */
  readonly rate: number;
  readonly naive: Changes;
  readonly rollcall: Changes;
  /** The median time from `docker run` to a node's first successful response. */
  readonly firstAnswerMs: { readonly naive: number; readonly rollcall: number };
}

/** Applies the same load to both setups while two nodes join, one is stopped and one is killed. */
export async function compare(log: (line: string) => void): Promise<Comparison> {
  log('  the naive approach under load: join, stop, kill');
  const naively = await follow(naive, OPTIONS);
  log('  Rollcall under the same load: join, stop, kill');
  const ours = await follow(rollcall, OPTIONS);
  hold(
    ours.broken.length === 0,
    'Rollcall loses nothing but POSTs in flight in a killed node',
    ours.broken.slice(0, 5),
  );
  hold(naively.broken.length > 0, 'the naive approach loses requests', naively.changes);
  return {
    rate: OPTIONS.rate,
    naive: changesOf(naively),
    rollcall: changesOf(ours),
    firstAnswerMs: { naive: median(naively.runToFirstAnswer), rollcall: median(ours.runToFirstAnswer) },
  };
}

const changesOf = ({ changes }: Followed): Changes =>
  Object.fromEntries(changes.map((row) => [row.what, { requests: row.requests, failed: harmedIn(row) }]));
