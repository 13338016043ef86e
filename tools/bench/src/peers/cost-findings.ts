import { median, rounded } from '@rollcall/churn';
import { type Findings, type Goal, goalWithReason } from '../result.ts';
import { MIB } from '../usage.ts';
import { type Cost, type CostOptions, ROLLCALL, type Round } from './cost.ts';
import { minimalHaproxy } from './haproxy.ts';
import type { Workload } from './load.ts';
import { nginx } from './nginx.ts';

/** A workload, with the highest ratio that Rollcall's CPU time should have to a peer's. */
export interface Comparison extends Workload {
  /** Without a peer, the ratio is to the best one. */
  readonly goal: { readonly ratio: number; readonly peer?: string };
}

const { name: minimal } = minimalHaproxy;
const small = { protocol: 'http', path: '/small' } as const;

export const COMPARISONS: readonly Comparison[] = [
  { ...small, name: '100 bytes, keep-alive', goal: { ratio: 1.15, peer: minimal } },
  { ...small, name: '100 bytes, HTTP/2', protocol: 'h2', goal: { ratio: 1.15, peer: minimal } },
  { ...small, name: 'full TLS handshake', protocol: 'https', goal: { ratio: 1.03, peer: minimal } },
  { ...small, name: '100 bytes, with settings', hasSettings: true, goal: { ratio: 1.3, peer: minimal } },
  { ...small, name: 'new connection', isNewConnection: true, goal: { ratio: 1.3, peer: nginx.name } },
  { name: '1 MiB download', protocol: 'http', path: '/large', goal: { ratio: 0.7 } },
];

const figure = ({ rounds }: Cost, { name }: Workload, key: keyof Round) =>
  median((rounds.get(name) ?? []).map((round) => round[key]));

export function costTables(
  costs: readonly Cost[],
  { workloads, rounds, seconds }: CostOptions,
): Findings['tables'] {
  const columns = ['', ...costs.map(({ name }) => name)];
  const table = (title: string, key: keyof Round) => ({
    title,
    columns,
    rows: workloads.map((workload) => [
      workload.name,
      ...costs.map((cost) => cell(figure(cost, workload, key))),
    ]),
  });
  const peak = (cost: Cost) =>
    Math.max(...[...cost.rounds.values()].flat().map(({ memoryBytes }) => memoryBytes));
  return [
    {
      ...table('CPU per request, µs', 'cpuUs'),
      note:
        `CPU time of the proxy's whole container. Medians of ${rounds} alternating rounds of ${seconds} s, with 32 concurrent ` +
        'requests from wrk, h2load or ab to two nginx servers, all on the same cores. Only Rollcall counts each request, and ' +
        'only Rollcall has settings in that row: `allow-from`, `max-body` and a response header.',
    },
    table('Requests per second', 'requestsPerSecond'),
    table('Latency, p99 in ms', 'p99Ms'),
    {
      title: 'Memory, MiB',
      columns,
      rows: [
        ['before the load', ...costs.map(({ idleBytes }) => cell(idleBytes / MIB))],
        ['highest after a round', ...costs.map((cost) => cell(peak(cost) / MIB))],
      ],
    },
  ];
}

const cell = (value: number) => (Number.isFinite(value) ? rounded(value) : '-');

/** A comparison that lacks a figure has no goal. */
export function costGoals(costs: readonly Cost[]): Goal[] {
  const own = costs.find(({ name }) => name === ROLLCALL);
  return COMPARISONS.flatMap((comparison) => {
    const { ratio: limit, peer } = comparison.goal;
    const others = costs.filter(({ name }) => (peer === undefined ? name !== ROLLCALL : name === peer));
    const figures = others.map((cost) => figure(cost, comparison, 'cpuUs')).filter(Number.isFinite);
    const ratio =
      own && figures.length > 0 ? figure(own, comparison, 'cpuUs') / Math.min(...figures) : Number.NaN;
    if (!Number.isFinite(ratio)) return [];
    const what = `CPU, ${comparison.name}, relative to ${peer ?? 'the best peer'}`;
    return goalWithReason(
      { what, goal: `at most ${limit}`, measured: ratio.toFixed(2), isMet: ratio <= limit },
      'see [the cost of a request](internals/balancer.md#cost-and-limits)',
    );
  });
}
