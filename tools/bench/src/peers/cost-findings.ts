import { median, rounded } from '@rollcall/churn';
import type { Findings } from '../result.ts';
import { MIB } from '../usage.ts';
import type { Cost, CostOptions, Round } from './cost.ts';
import type { Workload } from './load.ts';

const small = { protocol: 'http', path: '/small' } as const;

export const WORKLOADS: readonly Workload[] = [
  { ...small, name: '100 bytes, keep-alive' },
  { ...small, name: '100 bytes, HTTP/2', protocol: 'h2' },
  { ...small, name: 'full TLS handshake', protocol: 'https' },
  { ...small, name: '100 bytes, with settings', hasSettings: true },
  { ...small, name: 'new connection', isNewConnection: true },
  { name: '1 MiB download', protocol: 'http', path: '/large' },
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
