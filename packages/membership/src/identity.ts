import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { DETAILS_BYTES_MAX } from './details.ts';
import { type DirectQuery, parseDirectQuery } from './direct-query.ts';
import { type Farewell, farewellAnswer, parseFarewell } from './farewell.ts';
import { HEARTBEAT_SUBSCRIPTION, HeartbeatSender } from './heartbeat.ts';
import { readLines } from './read-lines.ts';
import { endAfter } from './time-limit.ts';

/** One start of a node's container. */
export interface Identity {
  readonly name: string;
  /** Its instance ID. */
  readonly boot: string;
}

/** Finds connections whose other end is gone without closing them, such as a node whose network was removed. */
const KEEP_ALIVE_MS = 1_000;
const GREETING_BYTES_MAX = 200;
/** A client that sends this line gets the node's details, in one. */
const DETAILS = 'details\n';

/**
 * Sends a node's identity to each client, and keeps the connection: it closes with the node. A client can request the
 * node's details, subscribe to heartbeats, or send a query.
 */
export class IdentityServer {
  /** See `detailsOf`; empty where there are none. */
  details = '';
  /** Returns the form of the details that the client at this address may see. By default, that is all of them. */
  disclose: (details: string, address: string) => Promise<string> = async (details) => details;
  /** Another node ends. Resolves when this one has told all others, or with false where it does not believe it. */
  onFarewell: ((farewell: Farewell, address: string) => Promise<boolean>) | undefined;
  /** Returns the sealed answer to a query from this address; undefined if it gets none. */
  onQuery: ((query: DirectQuery, address: string) => Promise<Uint8Array | undefined>) | undefined;
  readonly #server: Server;
  readonly #heartbeats = new HeartbeatSender();

  private constructor(identity: Identity) {
    this.#server = createServer((socket) => {
      socket.on('error', () => undefined).setKeepAlive(true, KEEP_ALIVE_MS);
      socket.write(greetingOf(identity));
      socket.on('data', (chunk) => void this.#answer(socket, String(chunk)));
    });
    // It does not keep the process running.
    this.#server.unref();
  }

  /** @param port where that is taken, any free port is used */
  static async listen(identity: Identity, port: number): Promise<IdentityServer> {
    const server = new IdentityServer(identity);
    await listen(server.#server, port).catch(() => listen(server.#server, 0));
    return server;
  }

  async #answer(socket: Socket, line: string): Promise<void> {
    const address = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
    if (line === HEARTBEAT_SUBSCRIPTION) this.#heartbeats.add(socket);
    if (line === DETAILS) socket.write(`${await this.disclose(this.details, address)}\n`);
    const query = parseDirectQuery(line);
    if (query) socket.end(`${Buffer.from((await this.onQuery?.(query, address)) ?? [])}\n`);
    const farewell = parseFarewell(line);
    if (!farewell) return;
    // This node's own agent may be away, or it ends itself.
    const isKnown = await this.onFarewell?.(farewell, address).catch(() => false);
    if (isKnown) socket.end(farewellAnswer);
  }

  get port(): number {
    return (this.#server.address() as { port: number }).port;
  }
}

async function listen(server: Server, port: number): Promise<void> {
  // Without a host it listens on IPv6 and IPv4, as far as there is either.
  server.listen(port);
  await once(server, 'listening');
}

function greetingOf({ name, boot }: Identity): string {
  return `rollcall ${name} ${boot}\n`;
}

/** The connection to the node, which ends when the node does; or why it is not there. */
export type IdentityCheck =
  | { readonly connection: Socket }
  | { readonly problem: string; readonly isAnotherNode: boolean };

export interface NodeEndpoint {
  readonly address: string;
  readonly port: number;
}

/**
 * Checks that a node is where its identity server should be. Never rejects.
 *
 * @param limitMs how long its greeting may take
 */
export async function checkIdentity(
  identity: Identity,
  at: NodeEndpoint,
  limitMs: number,
): Promise<IdentityCheck> {
  const socket = connectTo(at);
  const limit = endAfter(limitMs, socket);
  try {
    const greeting = await readLines(socket, GREETING_BYTES_MAX);
    if (greeting === greetingOf(identity)) return { connection: socket.resume() };
    socket.destroy();
    return { problem: 'another node responds there', isAnotherNode: true };
  } catch (error) {
    socket.destroy();
    return { problem: (error as Error).message, isAnotherNode: false };
  } finally {
    clearTimeout(limit);
  }
}

/** Asks a node's identity server for the node's details. Rejects when it does not answer in time. */
export async function askForDetails(at: NodeEndpoint, limitMs: number): Promise<string> {
  const socket = connectTo(at);
  const limit = endAfter(limitMs, socket);
  try {
    socket.write(DETAILS);
    // Sealed details are up to a third longer.
    const lines = await readLines(socket, GREETING_BYTES_MAX + 2 * DETAILS_BYTES_MAX, 2);
    return lines.split('\n', 2)[1] ?? '';
  } finally {
    clearTimeout(limit);
    socket.destroy();
  }
}

function connectTo({ address, port }: NodeEndpoint): Socket {
  const socket = connect({ host: address, port });
  // Its user gets `close`, too.
  return socket.on('error', () => undefined).setKeepAlive(true, KEEP_ALIVE_MS);
}
