import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/**
 * A TCP relay on 127.0.0.1 that delays both directions, and counts sequential round trips.
 *
 * The count is a logical clock over all connections: what the client sends belongs to the round after the last one that
 * it has received. Concurrent requests therefore count once, and the time that either side computes does not count.
 */
export class SlowLink {
  readonly #server = createServer({ allowHalfOpen: true, noDelay: true });
  readonly #sockets = new Set<Socket>();
  /** The last round that each side has received. */
  readonly #received = { client: 0, server: 0 };
  readonly #delayMs: number;

  static async open(targetPort: number, roundTripMs: number): Promise<SlowLink> {
    const link = new SlowLink(targetPort, roundTripMs);
    await once(link.#server.listen(0, '127.0.0.1'), 'listening');
    return link;
  }

  private constructor(port: number, roundTripMs: number) {
    this.#delayMs = roundTripMs / 2;
    this.#server.on('connection', (client) => {
      const server = connect({ host: '127.0.0.1', port, allowHalfOpen: true, noDelay: true });
      this.#relay(client, server, 'server', () => this.#received.client + 1);
      this.#relay(server, client, 'client', () => this.#received.server);
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** TCP's own handshake is not delayed, and not counted. */
  get roundTrips(): number {
    return this.#received.client;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #relay(from: Socket, to: Socket, receiver: 'client' | 'server', currentRound: () => number): void {
    const later = (action: () => void) => setTimeout(action, this.#delayMs);
    this.#sockets.add(from);
    from.on('end', () => later(() => to.end()));
    from.on('error', () => later(() => to.destroy()));
    from.on('data', (chunk) => {
      const round = currentRound();
      later(() => {
        this.#received[receiver] = Math.max(this.#received[receiver], round);
        to.write(chunk);
      });
    });
  }
}
