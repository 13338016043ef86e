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
/** How long to wait for other nodes to start. The container then exits, and its restart policy applies. */
const TIMEOUT_MS = 60_000;
const LOOPBACK = /^127\./;

/**
 * Returns this node's address on each network where other nodes can reach it. The agent uses only IPv4. A
 * Swarm container has an extra network for outgoing connections, which is the only one missing from
 * /etc/hosts.
 *
 * @param hosts the contents of /etc/hosts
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
 * Returns the source address from which this node reaches the first seed that resolves. It waits rather than
 * guessing, because the agent advertises the address for its lifetime and a wrong one makes it unreachable.
 *
 * @param onWaiting called once if no seed resolves right away
 * @throws HandlerError `BAD_CONFIGURATION` if no seed resolves within the timeout (default: 60 s)
 */
export async function addressTowards(
  seeds: readonly string[],
  onWaiting: () => void,
  timeoutMs = TIMEOUT_MS,
): Promise<string> {
  const over = new AbortController();
  const waiting = sleep(RETRY_MS, undefined, { signal: over.signal }).then(onWaiting, () => undefined);
  const timeout = sleep(timeoutMs, undefined, { signal: over.signal }).catch(() => undefined);
  const found = seeds.map((seed) => untilResolved(parseSeed(seed, DEFAULT_GOSSIP_PORT).host, over.signal));
  const address = await Promise.race([...found, timeout]);
  over.abort();
  await waiting;
  if (address !== undefined) return address;
  throw new HandlerError(
    'BAD_CONFIGURATION',
    `this container has several networks and cannot determine which one the cluster uses: within ${timeoutMs / 1000} s, ${seeds.join(', ')} (ROLLCALL_JOIN) did not resolve to another container. Start another node, or set ROLLCALL_ADVERTISE to the address at which the other nodes can reach this container`,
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

/** Connecting a UDP socket sends no packets; it only makes the kernel choose a route. */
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
