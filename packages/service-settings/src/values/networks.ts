import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';

/** Parses a comma-separated list of IP addresses and CIDR ranges. Returns undefined if any entry is invalid. */
export function parseNetworks(text: string): readonly string[] | undefined {
  const networks = text.split(',').map((each) => each.trim());
  return networks.every(isNetwork) ? networks : undefined;
}

/** Node's parser decides, because ipaddr.js also accepts forms such as `10.1` and `0x0a.0.0.1`. */
function isNetwork(text: string): boolean {
  const [, address = '', bits] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const version = isIP(address);
  return version !== 0 && Number(bits ?? 0) <= (version === 4 ? 32 : 128);
}

/** Clears the host bits, which HAProxy's Lua API does not ignore: 10.1.2.3/8 becomes 10.0.0.0/8. */
export function withoutHostBits(network: string): string {
  const [address = '', bits] = network.split('/');
  if (bits === undefined) return network;
  const family = isIP(address) === 4 ? ipaddr.IPv4 : ipaddr.IPv6;
  return `${family.networkAddressFromCIDR(network)}/${Number(bits)}`;
}

/**
 * Returns prefixes that match exactly the addresses of a network, if an address is written as its number of hex digits, a
 * colon and those digits. For example, 10.0.0.0/7 is `8:0A` and `8:0B`.
 */
export function hexPrefixes(network: string): string[] {
  const [address = '', length] = withoutHostBits(network).split('/');
  const hex = Buffer.from(ipaddr.parse(address).toByteArray()).toString('hex');
  const bits = Number(length ?? hex.length * 4);
  const whole = Math.floor(bits / 4);
  const start = `${hex.length}:${hex.slice(0, whole)}`.toUpperCase();
  if (bits % 4 === 0) return [start];
  const first = Number.parseInt(hex.charAt(whole), 16);
  return Array.from(
    { length: 16 >> (bits % 4) },
    (_, index) => start + (first + index).toString(16).toUpperCase(),
  );
}
