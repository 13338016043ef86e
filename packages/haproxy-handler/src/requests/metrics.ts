import type { HttpsStatus } from '../https/status.ts';
import type { ServerStatus } from '../status.ts';
import type { Histogram } from './histogram.ts';
import type { ServiceRequests } from './request-statistics.ts';

export interface Measured {
  readonly requests: ReadonlyMap<string, ServiceRequests>;
  readonly servers: readonly ServerStatus[];
  readonly https?: HttpsStatus;
}

type Labels = Readonly<Record<string, string | number>>;
type Sample = readonly [suffix: string, labels: Labels, value: number];

/** Renders the metrics that HAProxy's exporter lacks, in the Prometheus text format. */
export function metricsText({ requests, servers, https }: Measured): string {
  const services = [...requests];
  const nodes = countedNodes(servers);
  const hosts = https?.hosts ?? [];
  return [
    metric(
      'rollcall_requests_total',
      'counter',
      'Total number of completed requests, by service, method and status.',
      services.flatMap(([service, { counts }]) =>
        [...counts].map(([key, count]): Sample => {
          const [method = '', status = ''] = key.split(' ');
          return ['', { service, method, status }, count];
        }),
      ),
    ),
    metric(
      'rollcall_request_duration_seconds',
      'histogram',
      'Time from the start of a request to the end of its response, in seconds.',
      services.flatMap(([service, { durations }]) => bucketsOf(durations, { service })),
    ),
    metric(
      'rollcall_answer_size_bytes',
      'histogram',
      'Size of the responses sent to clients, in bytes.',
      services.flatMap(([service, { sizes }]) => bucketsOf(sizes, { service })),
    ),
    metric(
      'rollcall_nodes',
      'gauge',
      'Number of nodes of a service, by state: up, down, or out of rotation.',
      nodes,
    ),
    metric(
      'rollcall_certificate_expiry_timestamp_seconds',
      'gauge',
      "Expiry time of a host's certificate, in seconds since the Unix epoch.",
      hosts.flatMap(({ host, certificate }): Sample[] =>
        certificate ? [['', { host }, Date.parse(certificate.expiresAt) / 1000]] : [],
      ),
    ),
  ].join('');
}

function metric(name: string, type: string, help: string, samples: readonly Sample[]): string {
  if (samples.length === 0) return '';
  const lines = samples.map(
    ([suffix, labels, value]) => `${name}${suffix}{${labelsText(labels)}} ${value}\n`,
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`;
}

function labelsText(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${String(value).replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`)
    .join(',');
}

function bucketsOf(histogram: Histogram, labels: Labels): Sample[] {
  let below = 0;
  const buckets = histogram.bounds.map((le, index): Sample => {
    below += histogram.counts[index] ?? 0;
    return ['_bucket', { ...labels, le }, below];
  });
  return [
    ...buckets,
    ['_bucket', { ...labels, le: '+Inf' }, histogram.count],
    ['_sum', labels, histogram.sum],
    ['_count', labels, histogram.count],
  ];
}

function countedNodes(servers: readonly ServerStatus[]): Sample[] {
  const counts = new Map<string, Map<string, number>>();
  for (const { service, state, up } of servers) {
    const states =
      counts.get(service) ??
      new Map([
        ['up', 0],
        ['down', 0],
        ['out', 0],
      ]);
    counts.set(service, states);
    const word = state === 'maint' ? 'out' : up ? 'up' : 'down';
    states.set(word, (states.get(word) ?? 0) + 1);
  }
  return [...counts].flatMap(([service, states]) =>
    [...states].map(([state, count]): Sample => ['', { service, state }, count]),
  );
}
