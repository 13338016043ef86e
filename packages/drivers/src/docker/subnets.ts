/** Finds free subnets. Docker gives each network up to 65,536 addresses, and so runs out after about 30 networks. */

/** A Linux bridge has at most 1,024 ports. */
const PREFIX = 22;
/** A cloud network is usually a /16, of which the host has a route only for its own part. */
const BLOCK_PREFIX = 16;
/** Shorter routes, such as a VPN's 0.0.0.0/1, stand for the default route. */
const ROUTE_PREFIX_MIN = 8;

/**
 * First come the blocks that Docker would use anyway, except for AWS's default network, 172.31. The last two are for
 * an engine that has used those up.
 */
const BLOCKS = [...Array.from({ length: 13 }, (_, index) => `172.${18 + index}`), '172.16', '10.213'];

interface Range {
  readonly address: number;
  readonly prefix: number;
}

/**
 * @param used the subnets of the engine's networks
 * @param hostRoutes the output of `ip route`, and the lines of resolv.conf
 * @returns the subnets in the order of preference
 */
export function freeSubnets(used: readonly string[], hostRoutes: string): string[] {
  const taken = [...used.flatMap(rangesIn), ...hostRoutes.split('\n').flatMap(hostRanges)];
  const step = 2 ** (24 - PREFIX);
  return BLOCKS.flatMap((block) =>
    Array.from({ length: 256 / step }, (_, index) => `${block}.${index * step}.0/${PREFIX}`),
  ).filter((subnet) => !rangesIn(subnet).some((range) => taken.some((other) => overlap(range, other))));
}

function hostRanges(line: string): Range[] {
  const ranges = rangesIn(line).filter(({ prefix }) => prefix >= ROUTE_PREFIX_MIN);
  if (/ dev br-[0-9a-f]{12}\b/.test(line)) return ranges;
  return ranges.map(({ address, prefix }) => ({ address, prefix: Math.min(prefix, BLOCK_PREFIX) }));
}

function rangesIn(text: string): Range[] {
  return [...text.matchAll(/\b(\d+(?:\.\d+){3})(?:\/(\d+))?/g)].map(([, address = '', prefix = 32]) => ({
    address: address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0),
    prefix: Number(prefix),
  }));
}

function overlap(one: Range, other: Range): boolean {
  const size = 2 ** (32 - Math.min(one.prefix, other.prefix));
  return Math.floor(one.address / size) === Math.floor(other.address / size);
}
