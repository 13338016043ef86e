import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_GOSSIP_PORT, parseSeed } from '@rollcall/membership';
import { HandlerError } from './errors.ts';

const RETRY_MS = 500;
/** For other nodes to start. A container with a restart policy is restarted after it. */
const LIMIT_MS = 60_000;
const LOOPBACK = /^127\./;

/**
 * One address of this node for each network in which others can reach it; IPv4, as the agent speaks nothing else. A
 * container in a Swarm has another network for outgoing connections: /etc/hosts has the addresses of all but that.
 *
 * @param hosts the text of /etc/hosts
 */
export function ownAddresses(interfaces = networkInterfaces(), hosts = readHosts()): string[] {
  const outside = Object.values(interfaces).flatMap((each = []) => {
    const found = each.find(({ internal, family }) => !internal && family === 'IPv4');
    return found ? [found.address] : [];
  });
  const named = new Set(hosts.split('\n').map((line) => line.split(/\s/)[0]));
  const inHosts = outside.filter((address) => named.has(address));
  return inHosts.length > 0 ? inHosts : outside;
}

function readHosts(): string {
  try {
    return readFileSync('/etc/hosts', 'utf8');
  } catch {
    return '';
  }
}

/**
 * The address from which this node reaches the first seed that resolves. It waits for one, as the agent advertises the
 * address for as long as it runs, and a wrong one leads nowhere.
 *
 * @param onWaiting called once when no seed resolves at first
 * @throws HandlerError `BAD_CONFIGURATION` when none does within 60 s
 */
export async function addressTowards(
  seeds: readonly string[],
  onWaiting: () => void,
  limitMs = LIMIT_MS,
): Promise<string> {
  const over = new AbortController();
  const waiting = sleep(RETRY_MS, undefined, { signal: over.signal }).then(onWaiting, () => undefined);
  const limit = sleep(limitMs, undefined, { signal: over.signal }).catch(() => undefined);
  const found = seeds.map((seed) => untilResolved(parseSeed(seed, DEFAULT_GOSSIP_PORT).host, over.signal));
  const address = await Promise.race([...found, limit]);
  over.abort();
  await waiting;
  if (address !== undefined) return address;
  throw new HandlerError(
    'BAD_CONFIGURATION',
    `this container has several networks and cannot determine which one the cluster uses: within ${limitMs / 1000} s, ${seeds.join(', ')} (ROLLCALL_JOIN) did not resolve to another container. Start another node, or set ROLLCALL_ADVERTISE to the address at which the other nodes can reach this container`,
  );
}

async function untilResolved(host: string, signal: AbortSignal): Promise<string | undefined> {
  while (!signal.aborted) {
    const address = await sourceFor(host).catch(() => undefined);
    if (address !== undefined && !LOOPBACK.test(address)) return address;
    await sleep(RETRY_MS, undefined, { signal }).catch(() => undefined);
  }
  return undefined;
}

/** Nothing is sent: to connect a UDP socket, the kernel only chooses its route. */
async function sourceFor(host: string): Promise<string> {
  const { address } = await lookup(host, { family: 4 });
  const socket = createSocket('udp4');
  try {
    socket.connect(DEFAULT_GOSSIP_PORT, address);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}

/**
 * @throws HandlerError `BAD_CONFIGURATION` when the gossip port is taken, such as by a node in the same network
 *   namespace
 */
export async function requireFree(gossipPort: number): Promise<void> {
  const server = createServer();
  try {
    await once(server.listen({ host: '0.0.0.0', port: gossipPort }), 'listening');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'EADDRINUSE' ? "another program in this container's network is using it" : message;
    throw new HandlerError(
      'BAD_CONFIGURATION',
      `the gossip port ${gossipPort} cannot be used: ${why}; choose another with ROLLCALL_GOSSIP_PORT, and specify the other nodes' port in ROLLCALL_JOIN, as in rollcall:${DEFAULT_GOSSIP_PORT}`,
      { cause: error },
    );
  } finally {
    server.close();
  }
}
