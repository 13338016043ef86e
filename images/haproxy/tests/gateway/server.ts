/** The containers of a server with several apps, with the privileges that the CLI gives them. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  type ContainerOptions,
  type Stage,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { balancerStatus } from '../backend/balancing.ts';
import { untilRouted } from '../scripted/services.ts';

export const GATEWAY = '/opt/rollcall/bin/gateway';
export const SOCKETS = '/var/lib/rollcall-ports';
export const HOLDER_PORT = 7848;

const code = readFileSync(new URL('app.js', import.meta.url), 'utf8');
const UNPRIVILEGED = { image: 'rollcall/haproxy', healthCheck: 'never', capDrop: ['ALL'] } as const;

export interface App {
  readonly name: string;
  readonly cluster: Cluster;
  readonly node: TestContainer;
  readonly secret: string;
  /** The mounts of its holders' volume and of the gateway's. */
  readonly sockets: string;
  readonly shared: string;
}

/** A volume that keeps its files while all other containers are down. @returns its mount */
export async function volumeAt(stage: Stage, name: string, path: string): Promise<string> {
  const mount = `${await stage.memoryVolume(name)}:${path}`;
  await stage.run({ ...UNPRIVILEGED, entrypoint: ['sleep', 'inf'], network: 'none', binds: [mount] });
  return mount;
}

/** Its node serves every host, so a request that reaches the wrong app gets that app's name. */
export async function openApp(name: string, stage: Stage, shared: string): Promise<App> {
  const sockets = await volumeAt(stage, name, SOCKETS);
  const cluster = await Cluster.open(`gateway-${name}`, { ...AMPLE_TIME, ROLLCALL_DRAIN_SECONDS: '20' });
  const { container: node } = await cluster.web(name, {
    files: { '/app/server.mjs': code },
    env: { ROLLCALL_COMMAND: 'node /app/server.mjs', ROLLCALL_ROUTE: `/,${name}.localhost,both.localhost` },
  });
  return { name, cluster, node, sockets, shared, secret: randomBytes(32).toString('base64') };
}

export async function startBalancer(
  app: App,
  name: string,
  env: Record<string, string> = {},
): Promise<Balancer> {
  const balancer = await app.cluster.balancer(name, {
    binds: [app.sockets],
    ports: [],
    env: {
      ROLLCALL_HELD_PORTS: '80=0.0.0.0:80,443=0.0.0.0:443,1936=0.0.0.0:1936',
      ROLLCALL_HTTPS: 'on',
      ROLLCALL_HTTPS_SECRET: app.secret,
      ROLLCALL_QUIC: 'on',
      ...env,
    },
  });
  await untilRouted(balancer, [app.name]);
  await until(`${name} to accept clients`, async () => (await balancerStatus(balancer)).acceptsHeldPorts);
  return balancer;
}

export function startHolder({ cluster, sockets }: App, port: number): Promise<TestContainer> {
  return cluster.stage.run({
    ...UNPRIVILEGED,
    entrypoint: ['/opt/rollcall/bin/hold-port', String(HOLDER_PORT), `${SOCKETS}/0.0.0.0:${port}`],
    network: cluster.network,
    binds: [sockets],
  });
}

export function startPart(
  { cluster, sockets, shared }: App,
  cmd: string[],
  options: Partial<ContainerOptions> = {},
): Promise<TestContainer> {
  return cluster.stage.run({
    ...UNPRIVILEGED,
    entrypoint: [GATEWAY],
    cmd,
    user: '0:0',
    network: 'none',
    binds: [sockets, shared],
    ...options,
  });
}

export async function startGateway(owner: App, ulimits: Record<string, number> = {}): Promise<TestContainer> {
  const gateway = await startPart(owner, ['run'], { capAdd: ['SETUID', 'SETGID', 'KILL'], ulimits });
  await untilChecked(gateway);
  return gateway;
}

export async function untilChecked(part: TestContainer): Promise<void> {
  const check = async () => ({ ...(await part.exec([GATEWAY, 'check'])), log: await part.logs() });
  await until('the table to be served', check, { accept: ({ exitCode }) => exitCode === 0 });
}
