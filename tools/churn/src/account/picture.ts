import { isHarmed, type RequestRecord } from '../load/record.ts';
import { type Line, type Plot, plotSvg } from '../report/plot.ts';
import { DISTURBANCES } from '../schedule.ts';
import { spread } from '../statistics.ts';
import type { Window } from './window.ts';

/** The number of points per line. More would not be distinguishable. */
const BUCKETS = 200;

/** Plots a run as SVG: responses per second, the latency of short requests, and the disturbances. */
export function picture(records: Iterable<RequestRecord>, windows: readonly Window[], title: string): string {
  const all = [...records];
  const from = all.reduce((least, { sentAt }) => Math.min(least, sentAt), Number.POSITIVE_INFINITY);
  const to = all.reduce((most, { endedAt }) => Math.max(most, endedAt), from + 1);
  const seconds = (to - from) / 1_000 / BUCKETS;
  const buckets = Array.from({ length: BUCKETS }, (): RequestRecord[] => []);
  for (const record of all) {
    buckets[Math.min(BUCKETS - 1, Math.floor((record.endedAt - from) / 1_000 / seconds))]?.push(record);
  }

  const line = (name: string, figureOf: (bucket: readonly RequestRecord[]) => number): Line => ({
    name,
    points: buckets.map((bucket, index) => [(index + 0.5) * seconds, figureOf(bucket)]),
  });
  const short = (bucket: readonly RequestRecord[]) =>
    spread(
      bucket.filter(({ kind }) => kind.startsWith('get')).map(({ sentAt, endedAt }) => endedAt - sentAt),
    );
  const x = { label: 's', scale: 'linear' } as const;
  const plots: Plot[] = [
    {
      title,
      x,
      y: { label: '/ s', scale: 'linear' },
      lines: [
        line('succeeded', (bucket) => bucket.filter(({ outcome }) => outcome === 'right').length / seconds),
        line('harmed', (bucket) => bucket.filter(isHarmed).length / seconds),
      ],
    },
    {
      title: 'Short requests',
      x,
      y: { label: 'ms', scale: 'linear' },
      lines: [line('median', (bucket) => short(bucket).median), line('p99', (bucket) => short(bucket).p99)],
    },
    {
      title: 'Disruptions',
      x,
      y: { label: '', scale: 'linear' },
      lines: DISTURBANCES.filter((what) => windows.some((window) => window.what === what)).map(
        (what, index) => ({
          name: what,
          points: windows
            .filter((window) => window.what === what)
            .flatMap(({ node, from: began, until }) => [
              [(began - from) / 1_000, index + 1, `${what} of ${node}`],
              [(until - from) / 1_000, index + 1, `${what} of ${node}: finished`],
              [Number.NaN, Number.NaN],
            ]),
        }),
      ),
    },
  ];
  return plotSvg(...plots);
}
