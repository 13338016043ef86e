import type { Socket } from 'node:net';

/*
 * Heartbeats on an identity connection. The client subscribes once and then only reads, because unacknowledged data would
 * suspend its TCP keepalive. Nodes of earlier versions ignore the subscription.
 *
 * A heartbeat is one line: empty, `blocked tcp`, or `blocked http PORT...`. Balancers of earlier versions ignore its content.
 */

export const HEARTBEAT_INTERVAL_MS = 300;
export const HEARTBEAT_SUBSCRIPTION = 'heartbeat\n';

const PORTS_MAX = 1_000;
const LINE_LENGTH_MAX = 8_192;

/** A node's report that its app has stopped reading from its connections. */
export interface Blockage {
  /** The kind of health check that the app has left unread. */
  readonly check: 'http' | 'tcp';
  /** The client ports of the connections with a request that the app has not read, and so cannot have begun. */
  readonly unread: readonly number[];
}

export function formatHeartbeat(blockage: Blockage | undefined): string {
  return blockage ? ['blocked', blockage.check, ...blockage.unread.slice(0, PORTS_MAX)].join(' ') : '';
}

/** Any line that is not a valid report is a plain heartbeat. */
export function parseHeartbeat(line: string): Blockage | undefined {
  const [, check, ports = ''] = /^blocked (http|tcp)((?: \d{1,5})*)$/.exec(line) ?? [];
  if (check !== 'http' && check !== 'tcp') return undefined;
  return {
    check,
    unread: ports
      .split(' ')
      .slice(1, PORTS_MAX + 1)
      .map(Number),
  };
}

/** Subscribes to a node's heartbeats on a connection that `checkIdentity` has returned. */
export function subscribeToHeartbeats(connection: Socket, onHeartbeat: (blockage?: Blockage) => void): void {
  let rest = '';
  connection.on('data', (chunk) => {
    const lines = `${rest}${chunk}`.split('\n');
    rest = (lines.pop() ?? '').slice(0, LINE_LENGTH_MAX);
    const latest = lines.at(-1);
    if (latest !== undefined) onHeartbeat(parseHeartbeat(latest));
  });
  connection.write(HEARTBEAT_SUBSCRIPTION);
}

/** What a role can do with its node's heartbeats. */
export type OwnHeartbeats = Pick<HeartbeatSender, 'hasSubscribers' | 'report'>;

/** Sends heartbeats to all subscribers, with one timer that only runs while there are any. */
export class HeartbeatSender {
  readonly #subscribers = new Set<Socket>();
  #timer: NodeJS.Timeout | undefined;
  #line = '';

  get hasSubscribers(): boolean {
    return this.#subscribers.size > 0;
  }

  /** Sets what the heartbeats report from now on. A change is sent at once. */
  report(blockage: Blockage | undefined): void {
    const line = formatHeartbeat(blockage);
    if (line === this.#line) return;
    this.#line = line;
    this.#send(this.#subscribers);
  }

  add(socket: Socket): void {
    if (this.#subscribers.has(socket)) return;
    this.#subscribers.add(socket);
    socket.setNoDelay().once('close', () => this.#remove(socket));
    this.#send([socket]);
    this.#timer ??= setInterval(() => this.#send(this.#subscribers), HEARTBEAT_INTERVAL_MS).unref();
  }

  #send(sockets: Iterable<Socket>): void {
    for (const socket of sockets) {
      // Skip a subscriber that is not reading, so that heartbeats do not accumulate in its buffer.
      if (socket.writable && socket.writableLength === 0) socket.write(`${this.#line}\n`);
    }
  }

  #remove(socket: Socket): void {
    this.#subscribers.delete(socket);
    if (this.#subscribers.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
