/** Turns samples into the series that `rollcall stats` and the dashboard show. */

import { Percentiles } from '../requests/percentiles.ts';
import {
  type AppEvent,
  DETAIL_MS,
  floorTo,
  HOUR_MS,
  MINUTE_MS,
  type PathTotal,
  RETENTION_MS,
  type Sample,
} from './format.ts';
import { PathTotals } from './paths.ts';
import { eventKey, notable, Total } from './total.ts';

const POINTS = { usual: 120, max: 3000 };
const PATHS_MAX = 5;
const EVENTS_MAX = 500;

/** One value for each step; null where nothing was recorded. */
export type Series = readonly (number | null)[];

/** In ms. */
export interface Period {
  readonly since: number;
  readonly until: number;
  readonly stepMs: number;
}

export interface AppHistory extends Period {
  readonly services: readonly ({ readonly service: string } & Record<
    'requests' | 'errors' | 'medianMs' | 'p95Ms',
    Series
  >)[];
  readonly nodes: readonly (Record<'service' | 'node', string> &
    Record<'cpuPercent' | 'memoryMib', Series>)[];
  readonly hosts: readonly ({ readonly host: string } & Record<
    'cpuPercent' | 'memoryPercent' | 'diskPercent',
    Series
  >)[];
  readonly slowPaths: readonly PathTotal[];
  readonly failingPaths: readonly PathTotal[];
  readonly events: readonly AppEvent[];
  /** Their part is missing if they are on other hosts. */
  readonly silentBalancers?: readonly string[];
}

/** @param query `since` and `until` in ms since the epoch, and `points`. Each may be anything. */
export function periodOf(query: URLSearchParams, now: number): Period {
  const within = (name: string, usual: number, min: number, max: number) =>
    Math.max(min, Math.min(max, Number(query.get(name)) || usual));
  const until = within('until', now, now - RETENTION_MS, now);
  const since = within('since', until - HOUR_MS, now - RETENTION_MS, until);
  const unit = since < floorTo(now - DETAIL_MS, HOUR_MS) ? HOUR_MS : MINUTE_MS;
  const stepMs =
    unit * Math.max(1, Math.round((until - since) / within('points', POINTS.usual, 1, POINTS.max) / unit));
  return { since: floorTo(since, unit), until, stepMs };
}

/** Merges the samples of each step. They come hour by hour, so earlier steps need no more than their result. */
export async function byStep(
  samples: AsyncIterable<Sample> | Iterable<Sample>,
  { since, stepMs }: Period,
): Promise<Sample[]> {
  const open = new Map<number, Total>();
  const merged: Sample[] = [];
  const close = (before: number) => {
    for (const [at, total] of open)
      if (at + stepMs <= before && open.delete(at)) merged.push(total.sample(at));
  };
  for await (const sample of samples) {
    const at = since + floorTo(sample.at - since, stepMs);
    close(floorTo(sample.at, HOUR_MS));
    open.set(at, (open.get(at) ?? new Total()).add(sample));
  }
  close(Number.POSITIVE_INFINITY);
  return merged;
}

/** @param samples at most one for each step */
export function historyOf(samples: readonly Sample[], period: Period): AppHistory {
  const { since, until, stepMs } = period;
  const byTime = new Map(samples.map((each) => [each.at, each]));
  const steps = Array.from({ length: Math.ceil((until - since) / stepMs) }, (_, index) =>
    byTime.get(since + index * stepMs),
  );
  /** Groups the entries of one list by their key. */
  const rows = <T>(list: (sample: Sample) => T[], keyOf: (entry: T) => string) => {
    const indexes = steps.map((step) => new Map(step && list(step).map((entry) => [keyOf(entry), entry])));
    const all = [...new Map(indexes.flatMap((each) => [...each]))].sort(([a], [b]) => a.localeCompare(b));
    return all.map(([key, last]) => ({
      ...last,
      series: (value: (entry: T) => number | null, idle: 0 | null = null): Series =>
        indexes.map((index, at) => {
          const entry = index.get(key);
          return entry ? value(entry) : steps[at]?.hosts.length ? idle : null;
        }),
    }));
  };
  const paths = new PathTotals();
  for (const each of samples.flatMap((sample) => sample.paths))
    paths.add({ ...each, service: nameOf(each.service) });
  return {
    ...period,
    services: rows(
      ({ services }) => services,
      ({ service }) => service,
    ).map(({ service, series }) => ({
      service: nameOf(service),
      requests: series(({ durations }) => durations.reduce((sum, [, count]) => sum + count, 0), 0),
      errors: series(({ errors }) => errors, 0),
      medianMs: series(percentile(50)),
      p95Ms: series(percentile(95)),
    })),
    nodes: rows(
      ({ nodes }) => nodes,
      ({ service, node }) => `${service} ${node}`,
    ).map(({ service, node, series }) => ({
      service,
      node,
      cpuPercent: series(({ cpu }) => cpu),
      memoryMib: series(({ memory }) => memory),
    })),
    hosts: rows(
      ({ hosts }) => hosts,
      ({ host }) => host,
    ).map(({ host, series }) => ({
      host,
      cpuPercent: series(({ cpu }) => cpu),
      memoryPercent: series(({ memory }) => memory),
      diskPercent: series(({ disk }) => disk),
    })),
    slowPaths: paths.top('totalMs', PATHS_MAX),
    failingPaths: paths.top('errors', PATHS_MAX),
    events: notable(
      [...new Map(samples.flatMap(({ events }) => events).map((each) => [eventKey(each), each])).values()],
      EVENTS_MAX,
    ),
  };
}

/** HAProxy logs a dash if it has chosen no service for a request. */
const nameOf = (service: string) => (service === '-' ? '(no service)' : service);

const percentile =
  (percent: number) =>
  ({ durations }: Sample['services'][number]) => {
    const all = new Percentiles();
    for (const pair of durations) all.add(...pair);
    return all.at(percent) ?? null;
  };
