import { median, rounded, spread } from '@rollcall/churn';
import { Cluster, until, withPackages } from '@rollcall/testkit';
import type { Findings } from '../result.ts';

/** HAProxy with what it takes to share requests between two servers, and nothing else. */
const MINIMAL = `global
  fd-hard-limit 50000
defaults
  mode http
  timeout connect 5s
  timeout client 1m
  timeout server 1m
frontend clients
  bind *:80
  default_backend web
backend web
  balance roundrobin
  server s1 s1:3000 check
  server s2 s2:3000 check
`;

export interface Throughput {
  readonly name: string;
  readonly rounds: readonly Round[];
}

/** Requests through our HAProxy and through a minimal one, in turn, to the same two apps. */
export async function measureThroughput(rounds: number, seconds: number): Promise<Throughput[]> {
  const cluster = await Cluster.open('bench-overhead');
  try {
    const { stage, network } = cluster;
    const ha = await cluster.balancer();
    await Promise.all(['s1', 's2'].map((name) => cluster.web(name)));
    await until('both nodes up', async () => {
      const servers = await ha.stats();
      return ['s1', 's2'].every((name) =>
        servers.some((each) => each.server === name && each.status === 'UP'),
      );
    });
    await stage.run({
      image: 'rollcall/haproxy',
      cmd: ['haproxy', '-f', '/etc/minimal.cfg'],
      files: { '/etc/minimal.cfg': MINIMAL },
      network,
      aliases: ['minimal'],
    });
    const wrk = await startWrk(cluster);
    const found: { name: string; host: string; rounds: Round[] }[] = [
      { name: 'a minimal configuration', host: 'minimal', rounds: [] },
      { name: "Rollcall's", host: 'ha', rounds: [] },
    ];
    // Not counted: connections are made, code gets warm.
    for (const { host } of found) await wrk(host, 1);
    for (let round = 0; round < rounds; round += 1) {
      for (const each of found) each.rounds.push(await wrk(each.host, seconds));
    }
    return found;
  } finally {
    await cluster.close();
  }
}

interface Round {
  readonly requestsPerSecond: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  /** Requests without an answer, or with an error status. */
  readonly failed: number;
}

/** Has wrk print a round as JSON in its last line. It measures in µs. */
const REPORT = `done = function(summary, latency)
  local errors = summary.errors
  print(string.format('{"requestsPerSecond":%f,"medianMs":%f,"p99Ms":%f,"failed":%d}',
    1e6 * summary.requests / summary.duration, latency:percentile(50) / 1e3, latency:percentile(99) / 1e3,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
`;

/** @returns puts a host under load for some seconds */
async function startWrk({
  stage,
  network,
}: Cluster): Promise<(host: string, seconds: number) => Promise<Round>> {
  const dockerfile = withPackages(['wrk']);
  const container = await stage.run({
    image: await stage.image('wrk', dockerfile),
    cmd: ['sleep', 'infinity'],
    files: { '/report.lua': REPORT },
    network,
  });
  return async (host, seconds) => {
    const load = ['-t1', '-c16', `-d${seconds}s`, '--timeout', '60s', '-s', '/report.lua'];
    // With the port: the image has no list of services.
    const { exitCode, stdout, stderr } = await container.exec(['wrk', ...load, `http://${host}:80/`]);
    if (exitCode !== 0) throw new Error(`wrk exited with ${exitCode}: ${stdout}${stderr}`);
    const round: Round = JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '');
    if (round.failed > 0) throw new Error(`${round.failed} requests of wrk to ${host} failed`);
    return round;
  };
}

export const rateOf = ({ rounds }: Throughput) => spread(rounds.map((round) => round.requestsPerSecond));

export function throughputTable(all: readonly Throughput[]): Findings['tables'][number] {
  const [base = { name: '', rounds: [] }] = all;
  return {
    title: 'Requests through the balancer',
    columns: ['HAProxy with', 'requests/s', 'least', 'most', 'of the first', 'median, ms', 'p99, ms'],
    rows: all.map((each) => {
      const rate = rateOf(each);
      return [
        each.name,
        rounded(rate.median),
        rounded(rate.least),
        rounded(rate.most),
        `${((100 * rate.median) / rateOf(base).median).toFixed(1)} %`,
        rounded(median(each.rounds.map(({ medianMs }) => medianMs))),
        rounded(median(each.rounds.map(({ p99Ms }) => p99Ms))),
      ];
    }),
    note: `Medians of ${base.rounds.length} alternating rounds: wrk with one thread and 16 keep-alive connections, and the demo app on two nodes, all on the same cores.`,
  };
}
