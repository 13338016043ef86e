/** Reports everything that is wrong with a server at once, before the build. */

import {
  addressesOverlap,
  all,
  CliError,
  type Cluster,
  hostPorts,
  type Progress,
  regularBalancers,
} from '@rollcall/deploy';
import { balancerPortUser, multiHostRules } from '@rollcall/drivers';
import { addressesOf, readServerFacts, type ServerFacts } from '@rollcall/drivers/internal';
import { hostOf, isPublicHost } from '@rollcall/membership';
import type { App } from '../file/app.ts';
import { firstPorts, PORT_ADVICE } from '../specs/balancers.ts';

const MIB = 2 ** 20;
/** For Rollcall's images and two releases of a small app. */
const DISK_MIB_MIN = 2_048;
/** For a balancer, and a small app's old and new node. */
const MEMORY_MIB_MIN = 400;
const LOOKUPS_MAX = 20;
/** RFC 2606. */
const EXAMPLE_HOST = /(^|\.)example\.(com|net|org)$/;
const PRIVATE_ADDRESS =
  /^((10|127|169\.254|192\.168|172\.(1[6-9]|2\d|3[01])|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|f[cde]\w\w:|::1$)/;

/**
 * It takes a login, so it only runs for a new app or a new host name.
 *
 * @throws CliError `PORT_TAKEN`, after the warnings
 */
export async function checkServer(
  app: App,
  cluster: Cluster,
  progress: Pick<Progress, 'warn'>,
): Promise<void> {
  const { engine, containers } = cluster;
  const served = new Set(containers.flatMap(({ spec }) => spec?.routes ?? []).map(hostOf));
  // Behind a CDN, the names point elsewhere on purpose.
  const routes = app.cluster['balancer-env']?.['ROLLCALL_TRUSTED_PROXIES']
    ? []
    : app.services.flatMap(({ spec }) => spec.routes ?? []);
  const hosts = [...new Set(routes.flatMap((route) => hostOf(route) ?? []))]
    .filter(
      (host) => !served.has(host) && isPublicHost(host) && !EXAMPLE_HOST.test(host) && !host.startsWith('*'),
    )
    .slice(0, LOOKUPS_MAX);
  const isNew = regularBalancers(containers).length === 0;
  if (!engine.host.startsWith('ssh:') || multiHostRules(app.cluster) || !(isNew || hosts.length > 0)) return;
  const [facts, records] = await Promise.all([readServerFacts(engine.host), all(hosts, addressesOf)]);
  const dns = hosts.flatMap((host, index) => dnsWarning(host, records[index], facts.addresses) ?? []);
  for (const warning of [...dns, ...spaceWarnings(facts)]) progress.warn(warning);
  const taken = isNew ? await takenPorts(app, cluster, facts) : [];
  if (taken.length > 0) throw new CliError('PORT_TAKEN', taken.join('; '), { advice: PORT_ADVICE });
}

/** @param own the server's addresses */
export function dnsWarning(
  host: string,
  records: readonly string[] | undefined,
  own: readonly string[],
): string | undefined {
  const open = own.filter((address) => !PRIVATE_ADDRESS.test(address));
  const server = `the server${open.length > 0 ? ` (${open.join(', ')})` : ''}`;
  if (records?.length === 0)
    return `${host} has no DNS record. Point it at ${server}, so that clients and the CA reach the app.`;
  // Behind NAT and a VPN, the server's public address is unknown.
  const others = open.some((address) => address.includes('.'))
    ? records?.filter((address) => !own.includes(address))
    : [];
  if (!others?.length) return undefined;
  return `${host} points at ${others.join(', ')} instead of ${server}. Change that DNS record, unless the address forwards to the server.`;
}

export function spaceWarnings({ freeDiskBytes, freeMemoryBytes }: ServerFacts): string[] {
  const resources = [
    ['disk space for Docker', freeDiskBytes, DISK_MIB_MIN],
    ['memory', freeMemoryBytes, MEMORY_MIB_MIN],
  ] as const;
  return resources.flatMap(([what, bytes = Number.POSITIVE_INFINITY, min]) =>
    bytes < min * MIB
      ? `the server has ${Math.floor(bytes / MIB)} MiB of free ${what}, and even a small app needs about ${min}. Free some, or use a larger server.`
      : [],
  );
}

/** The dashboard finds a free port by itself. */
async function takenPorts(app: App, cluster: Cluster, { listeners }: ServerFacts): Promise<string[]> {
  const first = firstPorts(app, []);
  const containerAt = balancerPortUser(first, cluster);
  const published = cluster.all.flatMap((each) => each.published.map(({ port }) => port));
  const wanted = hostPorts(first).filter(({ port }) => port !== first.stats);
  const lines = await all(wanted, async ({ address, port }) => {
    const isListening =
      !published.includes(port) &&
      listeners.some((each) => each.port === port && addressesOverlap(each.address, address));
    const user = isListening ? 'another program' : await containerAt(address, port);
    return user ? `port ${port} on ${address} is in use by ${user}` : [];
  });
  return lines.flat();
}
