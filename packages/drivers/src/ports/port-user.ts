import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  addressesOverlap,
  boundAddresses,
  CLUSTER_LABEL,
  type Cluster,
  clusterContainers,
  type Engine,
  type EngineContainer,
  HELD_PORTS_LABEL,
  hostPorts,
  type Published,
  shareablePorts,
  specInLabels,
} from '@rollcall/deploy';
import type { PortUser } from './balancer-ports.ts';

/** The engine holds a container's ports from shortly before it starts until shortly after it exits. */
const RELEASE_MS = 3_000;
const POLL_MS = 100;

/**
 * Checks the engine's containers and, for a local engine, the host itself. Ports of the cluster's own containers count
 * as free.
 */
export function portUser(
  { isLocal }: Pick<Engine, 'isLocal'>,
  all: readonly EngineContainer[],
  cluster: string,
  releaseMs = RELEASE_MS,
): PortUser {
  return async (address, port) => {
    const user =
      all.find(({ published }) =>
        published.some((each) => each.port === port && addressesOverlap(each.bind, address)),
      ) ?? all.find((each) => each.labels[CLUSTER_LABEL] !== cluster && hasDashboardAt(each, address, port));
    const app = user?.labels[CLUSTER_LABEL];
    if (app === cluster) return undefined;
    if (user) return app ? `the app "${app}"` : `the container ${user.name}`;
    if (!isLocal || (await canListen(address, port))) return undefined;
    const own = clusterContainers(cluster, all).filter(({ spec }) => holds(spec?.published, address, port));
    // An interrupted command may have just started it. If another program has the port, the engine reports that.
    if (own.some(({ state }) => state !== 'exited' && state !== 'dead')) return undefined;
    const isReleased = own.length > 0 && (await isFreeWithin(address, port, releaseMs));
    return isReleased ? undefined : 'another program';
  };
}

/** Like `portUser`, but the web ports of a first balancer also count as free if a gateway can share them. */
export function balancerPortUser(
  first: Published,
  cluster: Pick<Cluster, 'name' | 'engine' | 'all'>,
): PortUser {
  const userOf = portUser(cluster.engine, cluster.all, cluster.name);
  const shareable = shareablePorts(first, cluster);
  return async (address, port) => (shareable.includes(port) ? undefined : await userOf(address, port));
}

/** A first balancer that is stopped, or is being replaced, could not start without that port. */
function hasDashboardAt({ labels }: EngineContainer, address: string, port: number): boolean {
  const published = HELD_PORTS_LABEL in labels ? specInLabels(labels)?.published : undefined;
  return published?.stats === port && holds(published, address, port);
}

function holds(published: Published | undefined, address: string, port: number): boolean {
  return (
    published !== undefined &&
    hostPorts(published).some((each) => each.port === port && addressesOverlap(each.address, address))
  );
}

async function isFreeWithin(address: string, port: number, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (performance.now() < deadline) {
    await sleep(POLL_MS);
    if (await canListen(address, port)) return true;
  }
  return false;
}

async function canListen(bind: string, port: number): Promise<boolean> {
  for (const address of boundAddresses(bind)) if (!(await canListenAt(address, port))) return false;
  return true;
}

/** False only when a program listens there. Any other problem is reported by the engine when it publishes the port. */
async function canListenAt(host: string, port: number): Promise<boolean> {
  return await new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'EADDRINUSE'));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
