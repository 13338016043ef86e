import { isIP, isIPv6 } from 'node:net';
import type { DesiredContainer, FoundContainer, Published, Spec } from './container.ts';
import { containerEndpoints } from './endpoints.ts';
import { newestNode } from './nodes.ts';

/**
 * Returns the networks that the user connected to a new container's predecessor. An additional node follows the newest
 * node of its service.
 */
export function inheritedNetworks(
  { node, role, slot, spec }: Pick<DesiredContainer, 'node' | 'role' | 'slot' | 'spec'>,
  cluster: string,
  containers: readonly FoundContainer[],
): string[] {
  const before =
    containers.find((each) => each.slot === slot) ??
    containers.find((each) => each.node === node && each.role === role) ??
    (spec.service === undefined ? undefined : newestNode(containers, spec.service));
  const own = [spec, before?.spec ?? spec].map((each) =>
    containerEndpoints({ node, role, spec: each }, cluster),
  );
  // Without endpoints, a container uses the network of the host or of another container.
  if (!before || own.some((endpoints) => endpoints.length === 0)) return [];
  return before.networks.filter(
    (name) => name !== cluster && !own.flat().some(({ network }) => network === name),
  );
}

/** The value of `bind` for all IPv4 and all IPv6 addresses. Labels and socket names use it like an address. */
export const DUAL_STACK = 'all';

/** Describes the address that a port is published on. Docker's value for all addresses is empty. */
export function bindText(address: string): string {
  return address === '' || address === DUAL_STACK ? 'all addresses' : address;
}

/** The IP addresses that a value of `bind` stands for. */
export function boundAddresses(bind: string): string[] {
  return bind === DUAL_STACK ? ['0.0.0.0', '::'] : [bind];
}

/** Whether a port cannot be published on both addresses. */
export function addressesOverlap(one: string, other: string): boolean {
  return one === other || ['0.0.0.0', '::', DUAL_STACK].some((every) => every === one || every === other);
}

/** Parses an IP address, or `all`. */
export function parseBind(text: string): string | undefined {
  return text.trim().toLowerCase() === DUAL_STACK ? DUAL_STACK : parseAddress(text);
}

/** Whether only clients on the host itself can reach an address. */
export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1';
}

/**
 * The dual-stack network that balancers join when they accept remote IPv6 clients. Without an IPv6 address on the
 * container, Docker proxies such connections, and every client appears as the IPv4 gateway.
 *
 * It is separate from the cluster's network, because Docker cannot add IPv6 to an existing network. Docker forwards
 * published ports to a container's dual-stack network first (`Endpoint.Less` in moby's libnetwork/sandbox.go).
 */
export function ipv6NetworkName(cluster: string): string {
  return `${cluster}-ipv6`;
}

export function acceptsRemoteIpv6({ bind }: Published): boolean {
  return boundAddresses(bind).some((address) => isIPv6(address) && !isLoopback(address));
}

/** Adds the IPv6 network to the spec of a balancer that needs it. */
export function withIpv6Network(spec: Spec, cluster: string): Spec {
  const isNeeded = spec.published !== undefined && acceptsRemoteIpv6(spec.published);
  return isNeeded ? { ...spec, networks: [ipv6NetworkName(cluster)] } : spec;
}

/**
 * Returns the canonical form of an IP address. Docker publishes on every interface if it cannot parse an address, and
 * its parser rejects the IPv6 zones that Node accepts (`fe80::1%eth0`).
 */
export function parseAddress(text: string): string | undefined {
  const bare = text.trim().replace(/^\[(.*)\]$/, '$1');
  if (bare === 'localhost') return '127.0.0.1';
  if (bare.includes('%')) return undefined;
  if (isIP(bare) === 4) return bare;
  return isIP(bare) === 6 ? new URL(`http://[${bare}]`).hostname.slice(1, -1) : undefined;
}
