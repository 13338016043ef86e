import type { Usage } from '@rollcall/deploy/internal';
import { type AppHistory, notable, type Series } from '@rollcall/haproxy-handler/internal';
import { table } from './text.ts';

const BARS = '▁▂▃▄▅▆▇█';
const EVENTS_MAX = 25;
const NODES_MAX = 8;

const sum = (values: Series) => values.reduce((total: number, each) => total + (each ?? 0), 0);
const peak = (values: Series) => Math.max(0, ...values.map(Number));
const mebibytes = (bytes: number | null) => (bytes === null ? '-' : `${Math.round(bytes / 2 ** 20)} MiB`);
const percent = (value: number | null) => (value === null ? '-' : `${value.toFixed(1)}%`);

export function usageText({ containers, server }: Usage): string {
  const total = (title: string, isRollcall: boolean) => {
    const own = containers.filter((each) => each.isRollcall === isRollcall);
    return [
      title,
      '',
      percent(sum(own.map(({ cpuPercent }) => cpuPercent))),
      mebibytes(sum(own.map(({ memoryBytes }) => memoryBytes))),
      '',
    ];
  };
  const sorted = containers.toSorted(
    (a, b) => Number(a.isRollcall) - Number(b.isRollcall) || a.name.localeCompare(b.name),
  );
  return table(
    ['CONTAINER', 'SERVICE', 'CPU', 'MEMORY', 'LIMIT'],
    [
      ...sorted.map(({ name, service, cpuPercent, memoryBytes, limitBytes }) => [
        name,
        service ?? '-',
        percent(cpuPercent),
        mebibytes(memoryBytes),
        mebibytes(limitBytes),
      ]),
      ['', '', '', '', ''],
      total('Your services', false),
      total('Rollcall', true),
      ...(server
        ? [
            [
              'The server',
              '',
              `${percent(server.cpuPercent)} of ${server.cores * 100}%`,
              mebibytes(server.memoryBytes),
              mebibytes(server.limitBytes),
            ],
          ]
        : []),
    ],
  );
}

/** @param floor the least value of a full bar, so that noise does not look like an incident */
function sparkline(values: Series, floor: number): string {
  const top = Math.max(floor, peak(values));
  return values
    .map((each) => (each === null ? '·' : BARS[Math.round((each / top) * (BARS.length - 1))]))
    .join('');
}

/** Such as `03-01 22:15`. */
function localTime(at: number): string {
  return new Date(at - new Date(at).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(5, 16)
    .replace('T', ' ');
}

export function historyText(app: string, history: AppHistory): string {
  const { since, until, stepMs, services, nodes, hosts, slowPaths, failingPaths, events } = history;
  const count = (name: string, what: string, values: Series) => [
    name,
    what,
    sparkline(values, 1),
    `${sum(values)} in total`,
  ];
  const gauge = (name: string, what: string, values: Series, unit: string, floor = 100) => [
    name,
    what,
    sparkline(values, floor),
    `peak ${Math.round(peak(values))}${unit} at ${localTime(since + values.indexOf(peak(values)) * stepMs)}`,
  ];
  const highest = (key: 'cpuPercent' | 'memoryMib') =>
    nodes.toSorted((a, b) => peak(b[key]) - peak(a[key])).slice(0, NODES_MAX);
  const series = [
    ...services.flatMap(({ service, requests, errors, p95Ms }) => [
      count(service, 'requests', requests),
      count('', 'errors', errors),
      gauge('', 'p95', p95Ms, ' ms'),
    ]),
    ...highest('cpuPercent').map(({ service, node, cpuPercent }) =>
      gauge(`${service} ${node}`, 'CPU', cpuPercent, '%'),
    ),
    ...highest('memoryMib').map(({ service, node, memoryMib }) =>
      gauge(`${service} ${node}`, 'memory', memoryMib, ' MiB'),
    ),
    ...hosts.flatMap(({ host, cpuPercent, memoryPercent, diskPercent }) => [
      gauge(host ? `host of ${host}` : 'server', 'CPU', cpuPercent, '%'),
      gauge('', 'memory', memoryPercent, '%'),
      gauge('', 'disk', diskPercent, '%'),
    ]),
  ];
  const section = (headings: string[], rows: string[][]) =>
    rows.length > 0
      ? table(
          headings,
          rows.map((cells) => cells.map((cell) => cell.replace(/\p{Cc}/gu, ' '))),
        )
      : '';
  return [
    `${app} from ${localTime(since)} to ${localTime(until)}, in steps of ${stepMs % 3_600_000 ? `${stepMs / 60_000} min` : `${stepMs / 3_600_000} h`}\n`,
    section(['NAME', 'VALUE', 'HISTORY', ''], series) || 'Nothing was recorded in this period.\n',
    section(
      ['SLOWEST PATH', 'SERVICE', 'SLOW REQUESTS', 'AVERAGE', 'LONGEST'],
      slowPaths.map(({ path, service, slow, totalMs, maxMs }) => [
        path,
        service,
        `${slow}`,
        `${Math.round(totalMs / slow)} ms`,
        `${maxMs} ms`,
      ]),
    ),
    section(
      ['FAILING PATH', 'SERVICE', 'ERRORS'],
      failingPaths.map(({ path, service, errors }) => [path, service, `${errors}`]),
    ),
    section(
      ['TIME', 'EVENT'],
      notable(events, EVENTS_MAX).map(({ at, text }) => [localTime(at), text]),
    ),
    events.length > EVENTS_MAX || nodes.length > NODES_MAX
      ? 'Use --json or a shorter period to see more events and nodes.\n'
      : '',
  ]
    .filter(Boolean)
    .join('\n');
}
