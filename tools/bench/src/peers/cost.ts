/** Measures what a request costs in Rollcall and in each peer, in front of the same two nginx servers. */
import { Cluster, type TestContainer, until } from '@rollcall/testkit';
import type { Attempts } from '../attempts.ts';
import { MIB, totalUsageDuring } from '../usage.ts';
import { startBehindGateway } from './gateway.ts';
import { LoadGenerator, type LoadResult, type Workload } from './load.ts';
import { nginx, nginxWith } from './nginx.ts';
import { containerOf, type Installation, type Peer, startFixed } from './peer.ts';

const HOST = 'rollcall.internal';
const HOST_WITH_SETTINGS = 'settings.internal';
const BALANCER_ENV = { ROLLCALL_HTTPS: 'on' };
const SETTINGS = 'allow-from=0.0.0.0/0\nmax-body=10MB\nresponse-header=X-Frame-Options: DENY';
const APP = nginxWith('sendfile on; server { listen 80; root /srv; }');
const APP_FILES = { '/srv/small': 'x'.repeat(100), '/srv/large': Buffer.alloc(MIB) };

const viaGateway = (host: string) => `gateway.${host}`;
const routesOf = (host: string) => `${host},${viaGateway(host)}`;
const rollcallHost = ({ hasSettings }: Workload) => (hasSettings ? HOST_WITH_SETTINGS : HOST);

export interface CostOptions {
  readonly workloads: readonly Workload[];
  readonly rounds: number;
  readonly seconds: number;
  /** Whether Rollcall is also measured behind a gateway. */
  readonly withGateway?: boolean;
}

export interface Round extends Omit<LoadResult, 'requests'> {
  /** CPU time of the proxy's whole container, per request. */
  readonly cpuUs: number;
  readonly memoryBytes: number;
}

export interface Cost {
  readonly name: string;
  /** The memory usage before any load. */
  readonly idleBytes: number;
  /** Keyed by workload name. */
  readonly rounds: ReadonlyMap<string, Round[]>;
}

interface Proxy {
  readonly name: string;
  readonly containers: readonly TestContainer[];
  hostFor(workload: Workload): string;
}

/** @param attempts records a peer that fails, which is then left out */
export async function measureCosts(
  peers: ReadonlyMap<Peer, Installation>,
  { workloads, rounds, seconds, withGateway }: CostOptions,
  attempts: Attempts,
): Promise<Cost[]> {
  const cluster = await Cluster.open('bench-peers');
  try {
    const load = await LoadGenerator.start(cluster);
    const rollcall = await startRollcall(cluster);
    const hosts = await startService(cluster, 'web', { ROLLCALL_ROUTE: routesOf(HOST) });
    if (workloads.some(({ hasSettings }) => hasSettings)) {
      await startService(cluster, 'settings', {
        ROLLCALL_ROUTE: routesOf(HOST_WITH_SETTINGS),
        ROLLCALL_SET: SETTINGS,
      });
    }
    const whenReady = async (proxy: Proxy) => {
      for (const workload of workloads) {
        await until(
          `${proxy.name} to serve: ${workload.name}`,
          async () => {
            await load.requestOnce(proxy.hostFor(workload), workload);
            return true;
          },
          { limitMs: 120_000 },
        );
      }
      const { memoryBytes } = await totalUsageDuring(cluster.stage, proxy.containers, async () => {});
      const own = new Map(workloads.map(({ name }): [string, Round[]] => [name, []]));
      return { ...proxy, idleBytes: memoryBytes, rounds: own };
    };
    const proxies = [await whenReady(rollcall)];
    if (withGateway) proxies.push(await whenReady(await startWithGateway(cluster)));
    const certificate = await load.createCertificate('*.bench.test');
    for (const [index, [peer, installation]] of [...peers].entries()) {
      const proxy = await attempts.measure(`the start of ${peer.name}`, async () => {
        const host = `peer${index}.bench.test`;
        const container = await startFixed(cluster, peer, installation, {
          hosts,
          certificate,
          aliases: [host],
        });
        return await whenReady({ name: peer.name, containers: [container], hostFor: () => host });
      });
      if (proxy) proxies.push(proxy);
    }
    // The proxies take turns, so that a slow phase of the machine affects all of them.
    for (let round = 0; round < rounds; round += 1) {
      for (const workload of workloads) {
        for (const proxy of proxies) {
          const run = () => load.run(proxy.hostFor(workload), workload, seconds);
          const result = await attempts.measure(`${proxy.name}: ${workload.name}`, () =>
            measureRound(cluster, proxy.containers, run),
          );
          if (result) proxy.rounds.get(workload.name)?.push(result);
        }
      }
    }
    return proxies;
  } finally {
    await cluster.close();
  }
}

async function measureRound(
  { stage }: Cluster,
  containers: readonly TestContainer[],
  run: () => Promise<LoadResult>,
): Promise<Round> {
  const { result, cpuMs, memoryBytes } = await totalUsageDuring(stage, containers, run);
  const { requests, ...rates } = result;
  return { ...rates, cpuUs: (1_000 * cpuMs) / requests, memoryBytes };
}

/** Starts two apps, each with a sidecar for Rollcall. @returns their host names */
async function startService(
  cluster: Cluster,
  service: string,
  env: Record<string, string>,
): Promise<string[]> {
  const { stage, network, gossipKey } = cluster;
  const installation = { ...(await nginx.install(stage)), files: APP_FILES };
  const start = async (name: string) => {
    const app = await stage.run({ ...containerOf(installation, APP), network, aliases: [name] });
    const identity = { ROLLCALL_GOSSIP_KEY: gossipKey, ROLLCALL_NODE: name, ROLLCALL_SERVICE: service };
    const variables = { ...identity, ROLLCALL_PORT: '80', ...env };
    await stage.run({ image: 'rollcall/sidecar', network: `container:${app.id}`, env: variables });
    return name;
  };
  return await Promise.all([`${service}1`, `${service}2`].map(start));
}

async function startRollcall(cluster: Cluster): Promise<Proxy> {
  const balancer = await cluster.balancer('ha', { aliases: [HOST, HOST_WITH_SETTINGS], env: BALANCER_ENV });
  return { name: 'Rollcall', containers: [balancer.container], hostFor: rollcallHost };
}

async function startWithGateway(cluster: Cluster): Promise<Proxy> {
  const containers = await startBehindGateway(
    cluster,
    [HOST, HOST_WITH_SETTINGS].map(viaGateway),
    BALANCER_ENV,
  );
  return {
    name: 'Rollcall with gateway',
    containers,
    hostFor: (workload) => viaGateway(rollcallHost(workload)),
  };
}
