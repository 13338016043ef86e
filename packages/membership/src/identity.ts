import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { DETAILS_BYTES_MAX } from './details.ts';
import { type DirectQuery, parseDirectQuery } from './direct-query.ts';
import { FAREWELL_RESPONSE, type Farewell, parseFarewell } from './farewell.ts';
import { HEARTBEAT_SUBSCRIPTION, HeartbeatSender } from './heartbeat.ts';
import { readLines } from './read-lines.ts';
import { splitLines } from './split-lines.ts';
import { endAfter } from './time-limit.ts';

/** Identifies a node instance: one run of its container. */
export interface Identity {
  readonly name: string;
  /** Its instance ID. */
  readonly boot: string;
}

/** TCP keepalive detects peers that vanish without closing, such as a node whose network was removed. */
const KEEP_ALIVE_MS = 1_000;
const GREETING_BYTES_MAX = 200;
/** Longer requests are ignored, like unknown ones. The longest valid one is a query of about 1,500 bytes. */
const REQUEST_BYTES_MAX = 2_048;
/** The request for the node's details. The response is a single line. */
const DETAILS = 'details\n';

/**
 * Sends the node's identity to each client and keeps the connection open until the node exits. A client can
 * request the node's details, subscribe to heartbeats, send a query, or announce its own departure.
 */
export class IdentityServer {
  /** See `detailsOf`; empty where there are none. */
  details = '';
  /** Returns the form of the details that the client at this address may see. By default, that is all of them. */
  disclose: (details: string, address: string) => Promise<string> = async (details) => details;
  /** Handles a departure notice. Resolves with true once it is relayed, or with false if it is rejected. */
  onFarewell: ((farewell: Farewell, address: string) => Promise<boolean>) | undefined;
  /** Returns the sealed answer to a query from this address; undefined if it gets none. */
  onQuery: ((query: DirectQuery, address: string) => Promise<Uint8Array | undefined>) | undefined;
  readonly #server: Server;
  readonly heartbeats = new HeartbeatSender();

  private constructor(identity: Identity) {
    this.#server = createServer((socket) => {
      socket.on('error', () => undefined).setKeepAlive(true, KEEP_ALIVE_MS);
      socket.write(greetingOf(identity));
      this.#serve(socket).catch(() => socket.destroy());
    });
    this.#server.unref();
  }

  /** @param port the preferred port; if it is in use, any free port is chosen */
  static async listen(identity: Identity, port: number): Promise<IdentityServer> {
    const server = new IdentityServer(identity);
    await listen(server.#server, port).catch(() => listen(server.#server, 0));
    return server;
  }

  /** Handles one request at a time, so responses keep their order and do not accumulate for a client that is not reading. */
  async #serve(socket: Socket): Promise<void> {
    for await (const line of splitLines(socket, REQUEST_BYTES_MAX)) {
      if (socket.writable) await this.#respond(socket, line);
    }
  }

  async #respond(socket: Socket, line: string): Promise<void> {
    const address = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
    if (line === HEARTBEAT_SUBSCRIPTION) this.heartbeats.add(socket);
    if (line === DETAILS) {
      const details = await this.disclose(this.details, address);
      await new Promise((resolve) => socket.write(`${details}\n`, resolve));
    }
    const query = parseDirectQuery(line);
    if (query) socket.end(`${Buffer.from((await this.onQuery?.(query, address)) ?? [])}\n`);
    const farewell = parseFarewell(line);
    if (!farewell) return;
    // This fails if the local agent is down or this node is also stopping.
    const isKnown = await this.onFarewell?.(farewell, address).catch(() => false);
    if (isKnown) socket.end(FAREWELL_RESPONSE);
  }

  get port(): number {
    return (this.#server.address() as { port: number }).port;
  }
}

async function listen(server: Server, port: number): Promise<void> {
  // Without a host, Node listens on both IPv6 and IPv4, where available.
  server.listen(port);
  await once(server, 'listening');
}

function greetingOf({ name, boot }: Identity): string {
  return `rollcall ${name} ${boot}\n`;
}

/** Either a connection that stays open until the node exits, or the reason why the check failed. */
export type IdentityCheck =
  | { readonly connection: Socket }
  | { readonly problem: string; readonly isAnotherNode: boolean };

export interface NodeEndpoint {
  readonly address: string;
  readonly port: number;
}

/**
 * Verifies that the expected node instance is listening at this endpoint. Never rejects.
 *
 * @param limitMs the timeout for its greeting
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

/** Requests a node's details from its identity server. Rejects on a timeout or a connection error. */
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
  // Errors can be ignored here, because the caller also receives `close`.
  return socket.on('error', () => undefined).setKeepAlive(true, KEEP_ALIVE_MS);
}
