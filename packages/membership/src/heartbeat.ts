import type { Socket } from 'node:net';

/*
 * Heartbeats on an identity connection. The client subscribes once and then only reads, because unacknowledged data would
 * suspend its TCP keepalive. Nodes of earlier versions ignore the subscription.
 */

export const HEARTBEAT_INTERVAL_MS = 300;
export const HEARTBEAT_SUBSCRIPTION = 'heartbeat\n';

/** Subscribes to a node's heartbeats on a connection that `checkIdentity` has returned. */
export function subscribeToHeartbeats(connection: Socket, onHeartbeat: () => void): void {
  connection.on('data', onHeartbeat).write(HEARTBEAT_SUBSCRIPTION);
}

/** Sends heartbeats to all subscribers, with one timer that only runs while there are any. */
export class HeartbeatSender {
  readonly #subscribers = new Set<Socket>();
  #timer: NodeJS.Timeout | undefined;

  add(socket: Socket): void {
    if (this.#subscribers.has(socket)) return;
    this.#subscribers.add(socket);
    socket.setNoDelay().once('close', () => this.#remove(socket));
    send(socket);
    this.#timer ??= setInterval(() => this.#subscribers.forEach(send), HEARTBEAT_INTERVAL_MS).unref();
  }

  #remove(socket: Socket): void {
    this.#subscribers.delete(socket);
    if (this.#subscribers.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

function send(socket: Socket): void {
  // Skip a subscriber that is not reading, so that heartbeats do not accumulate in its buffer.
  if (socket.writable && socket.writableLength === 0) socket.write('\n');
}
