/*
 * Calls by name from containers that resolve a name to the balancers instead of its holder. The balancers listen on port 80
 * and on each service's own port, and choose the service by the Host header. Only the port separates these calls from public
 * requests: an address cannot, because Docker's proxy and trusted proxies make outside clients look like neighbors.
 */
import { portRouteOf } from '@rollcall/membership';
import { type BackendsAndPorts, internalPortName } from '../haproxy/backends-and-ports.ts';
import { WEB_PORT } from '../ports.ts';
import { isTcp } from '../server.ts';
import type { BalancerConfig } from '../variables.ts';
import { distinctServices, type Service } from './distinct-services.ts';

/** Fails closed: a balancer that does not know its published ports serves no calls by name. */
export function servesNames({
  serviceNames,
  publishedPorts,
}: Pick<BalancerConfig, 'serviceNames' | 'publishedPorts'>): boolean {
  return serviceNames === 'on' && publishedPorts !== undefined && !publishedPorts.includes(WEB_PORT);
}

/**
 * The ports that calls by name need, as section names.
 *
 * @param reserved the balancer's own and published ports; undefined if it serves no calls by name
 */
export function internalPorts(
  services: readonly Service[],
  reserved: readonly number[] | undefined,
): BackendsAndPorts {
  if (!reserved) return new Set();
  const distinct = distinctServices(services);
  const routed = distinct.flatMap(({ routes }) =>
    routes.flatMap(({ route }) => portRouteOf(route)?.port ?? []),
  );
  const taken = new Set([...reserved, ...routed]);
  const free = callable(distinct).flatMap(({ port }) => (taken.has(port) ? [] : [port]));
  return new Set([WEB_PORT, ...free].map(internalPortName));
}

/**
 * Entries for the route map: `NAME:api:3000` for each name and port, and `NAME:*:3000` if one service has that port. Port 80
 * has no such entry: it serves every service, so a proxy that listens on it would receive its own calls.
 */
export function nameEntries(services: readonly Service[]): [key: string, backend: string][] {
  const entries = new Map<string, string>();
  const byPort = new Map<number, Set<string>>();
  for (const { backend, port } of callable(services)) {
    for (const each of [WEB_PORT, port]) entries.set(`NAME:${backend.toLowerCase()}:${each}`, backend);
    byPort.set(port, (byPort.get(port) ?? new Set<string>()).add(backend));
  }
  for (const [port, [only, ...others]] of byPort) {
    if (port !== WEB_PORT && only !== undefined && others.length === 0) entries.set(`NAME:*:${port}`, only);
  }
  return [...entries];
}

function callable(services: readonly Service[]): { backend: string; port: number }[] {
  return services.flatMap(({ backend, port }) =>
    isTcp(backend) || port === undefined ? [] : [{ backend, port }],
  );
}
