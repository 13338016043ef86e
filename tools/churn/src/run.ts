import { setTimeout as pause } from 'node:timers/promises';
import { type Balancer, Cluster, type ClusterNode } from '@rollcall/testkit';
import { type Summary, summarise } from './account/summary.ts';
import type { Window } from './account/window.ts';
import { AppProbe } from './app-probe.ts';
import { Disturber } from './disturber.ts';
import { joinLogsOf } from './join-logs.ts';
import type { Ledger } from './load/ledger.ts';
import { Load } from './load/load.ts';
import { type Due, type NodeLimits, schedule, type Totals } from './schedule.ts';

export interface RunOptions {
  readonly durationMs: number;
  /** Requests per second. */
  readonly rate: number;
  readonly seed: number;
  /** The number of balancers, at least 1. */
  readonly balancers: number;
  readonly totals: Totals;
  /** The nodes' ROLLCALL_DRAIN_SECONDS; `docker stop` gives them 5 s more. */
  readonly drainSeconds: number;
  /** Reports the start of each disturbance. */
  readonly onDue?: (due: Due) => void;
}

export interface Run {
  readonly ledger: Ledger;
  readonly windows: readonly Window[];
  readonly summary: Summary;
  /** The logs of all nodes, including stopped ones, keyed by name. */
  readonly logs: ReadonlyMap<string, string>;
}

const NODES: NodeLimits = { initial: 3, least: 3, most: 6 };
/** The undisturbed period before the first disturbance and after the last. */
const CALM_MS = 2_000;

/** Starts a temporary cluster, disturbs it under load, and records the outcome of every request. */
export async function run(options: RunOptions): Promise<Run> {
  const { durationMs, rate, seed, totals, drainSeconds, onDue } = options;
  const dues = schedule(totals, durationMs, NODES, seed);
  const cluster = await Cluster.open('churn');
  try {
    const balancers = await balancersOf(cluster, options.balancers);
    const disturber = new Disturber(cluster, balancers, await AppProbe.open(cluster), drainSeconds);
    await Promise.all(Array.from({ length: NODES.initial }, () => disturber.join()));
    const reloadsBefore = await reloadsOf(balancers);

    const [first, ...others] = balancers;
    const load = await Load.startInside(cluster, {
      urls: [first.urlInside, ...others.map(({ urlInside }) => urlInside)],
      rate,
      seed,
    });
    try {
      // Abort the run if the load generator crashes.
      await Promise.race([disturb(disturber, dues, onDue), load.result]);
    } finally {
      await load.stop();
    }
    const { ledger, lag } = await load.stop();

    const reloads = (await reloadsOf(balancers)) - reloadsBefore;
    const { windows, failures, plainRuns } = disturber;
    const joins = await joinLogsOf(windows, cluster.nodes, balancers);
    const observed = { windows, failures, plainRuns, joins, lag, reloads, balancers: balancers.length };
    const logs = await logsOf(cluster.nodes);
    return { ledger, windows, summary: summarise(ledger, observed), logs };
  } finally {
    await cluster.close();
  }
}

async function balancersOf(cluster: Cluster, count: number): Promise<[Balancer, ...Balancer[]]> {
  const [first, ...others] = Array.from({ length: count }, (_, index) => cluster.balancer(`ha${index + 1}`));
  if (!first) throw new RangeError('a run needs at least one balancer');
  return await Promise.all([first, ...others]);
}

async function reloadsOf(balancers: readonly Balancer[]): Promise<number> {
  const counts = await Promise.all(balancers.map((balancer) => balancer.reloads()));
  return counts.reduce((sum, count) => sum + count, 0);
}

async function logsOf(nodes: readonly ClusterNode[]): Promise<Map<string, string>> {
  const logs = new Map<string, string>();
  for (const { name, container } of nodes) logs.set(name, await container.logs());
  return logs;
}

/** Starts each disturbance on schedule, even if earlier ones are still in progress. */
async function disturb(
  disturber: Disturber,
  dues: readonly Due[],
  onDue?: (due: Due) => void,
): Promise<void> {
  const startedAt = Date.now() + CALM_MS;
  const under: Promise<void>[] = [];
  for (const due of dues) {
    await pause(Math.max(0, startedAt + due.at - Date.now()));
    onDue?.(due);
    under.push(disturber.carryOut(due));
  }
  await Promise.all(under);
  await pause(CALM_MS);
}
