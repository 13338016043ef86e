/** Reads what the Engine API does not report about a server. It uses SSH, because a new server has no image to run. */

import { lookup } from 'node:dns/promises';
import { isIP, SocketAddress } from 'node:net';
import type { HostPort } from '@rollcall/deploy';

/** 0A is the state LISTEN. */
const SCRIPT = `grep MemAvailable /proc/meminfo
grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6
echo addresses $(hostname -I)
echo disk $(df -Pk "$(docker info --format '{{.DockerRootDir}}')" | tail -n 1)`;

/** What cannot be read is undefined or empty. */
export interface ServerFacts {
  readonly freeMemoryBytes: number | undefined;
  readonly freeDiskBytes: number | undefined;
  readonly listeners: readonly HostPort[];
  /** Those of its interfaces, and those at which ssh reaches it, which differ behind NAT. */
  readonly addresses: readonly string[];
}

export async function readServerFacts(engineHost: string): Promise<ServerFacts> {
  const { configuredHost, readFromServer } = await import('@rollcall/docker/internal');
  const [text, reached] = await Promise.all([
    readFromServer(engineHost, SCRIPT),
    configuredHost(engineHost).then((name) => (name ? addressesOf(name) : [])),
  ]);
  const facts = parseServerFacts(text);
  return { ...facts, addresses: [...new Set([...(reached ?? []), ...facts.addresses])] };
}

/** @returns none if the name does not exist; undefined if the lookup fails */
export async function addressesOf(name: string): Promise<string[] | undefined> {
  return await lookup(name, { all: true }).then(
    (found) => found.map(({ address }) => address),
    ({ code }: NodeJS.ErrnoException) => (code === 'ENOTFOUND' ? [] : undefined),
  );
}

export function parseServerFacts(text: string): ServerFacts {
  const bytes = (pattern: RegExp) => {
    const kibibytes = pattern.exec(text)?.[1];
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
  };
  const sockets = [...text.matchAll(/^ *\d+: ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4}) /gm)];
  return {
    freeMemoryBytes: bytes(/^MemAvailable: +(\d+)/m),
    freeDiskBytes: bytes(/^disk .* (\d+) \d+% /m),
    listeners: sockets.map(([, address = '', port = '']) => ({
      address: kernelAddress(address),
      port: Number.parseInt(port, 16),
    })),
    addresses: /^addresses (.*)/m.exec(text)?.[1]?.split(' ').filter(isIP) ?? [],
  };
}

/** Linux prints each 32 bits as a little-endian number. */
function kernelAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32();
  if (bytes.length === 4) return bytes.join('.');
  return new SocketAddress({ address: bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'), family: 'ipv6' })
    .address;
}
