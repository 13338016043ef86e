/** Chooses the dashboard's port for an app whose file specifies none. */

import { createHash } from 'node:crypto';
import { CLUSTER_LABEL, type Cluster, type EngineContainer, portsOf, specInLabels } from '@rollcall/deploy';
import { lockedClusters } from '../lock/lock.ts';
import { DEFAULT_PORTS, type PortUser } from './balancer-ports.ts';

/** The range ends below the ephemeral ports. An app's other balancers take the ports up to the next slot. */
const SLOTS = { first: 20_000, count: 500, size: 20 };
const CANDIDATES = 32;

/**
 * Returns the port that was chosen before, else the default, else one that is derived from the app's name.
 *
 * Each deploy takes its app's lock before its snapshot, so of two that run at once, at least one sees the other. That
 * one avoids the ports that the other may choose.
 */
export async function dashboardPort(
  { name, all }: Pick<Cluster, 'name' | 'all'>,
  address: string,
  userOf: PortUser,
): Promise<number> {
  const balancersOf = (app: string) => publishedBy(all.filter(({ labels }) => labels[CLUSTER_LABEL] === app));
  const candidates = [DEFAULT_PORTS.stats, ...derivedPorts(name)];
  const current = candidates.filter((port) => balancersOf(name).some(({ stats }) => stats === port));
  // A stopped app needs its ports again.
  const taken = publishedBy(all).flatMap(portsOf);
  const contested = lockedClusters(all)
    .filter((app) => app !== name && balancersOf(app).length === 0)
    .flatMap((app) => [DEFAULT_PORTS.stats, derivedPorts(app).find((port) => !taken.includes(port))]);
  const unclaimed = candidates.filter((port) => !taken.includes(port) && !contested.includes(port));
  for (const port of [...current, ...unclaimed]) {
    if ((await userOf(address, port)) === undefined) return port;
  }
  // The check of all ports reports who has it.
  return DEFAULT_PORTS.stats;
}

function publishedBy(containers: readonly EngineContainer[]) {
  return containers.flatMap(({ labels }) => specInLabels(labels)?.published ?? []);
}

function derivedPorts(app: string): number[] {
  const digest = createHash('sha512').update(app).digest();
  return Array.from(
    { length: CANDIDATES },
    (_, index) => SLOTS.first + (digest.readUInt16BE(2 * index) % SLOTS.count) * SLOTS.size,
  );
}
