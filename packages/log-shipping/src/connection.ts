import { connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import type { Collector } from './settings.ts';

const CONNECT_TIMEOUT_MS = 3000;
/** The connection is closed after this long without activity, such as when the collector stops reading. */
const IDLE_TIMEOUT_MS = 30_000;

/**
 * One connection to the collector. Syslog has no acknowledgments, so lines count as delivered when the
 * collector has read to the end of the stream and closed the connection.
 */
export class Connection {
  readonly #socket: Socket;
  readonly #broken: Promise<never>;
  readonly #closed: Promise<void>;
  #ending = false;

  static async open(collector: Collector): Promise<Connection> {
    const socket = connect({ ...collector, timeout: CONNECT_TIMEOUT_MS });
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', reject);
      socket.once('timeout', () => socket.destroy(new Error('no response')));
    });
    return new Connection(socket.removeAllListeners('timeout'));
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy(new Error('it is not reading')));
    socket.resume();
    let closed = () => {};
    this.#closed = new Promise((resolve) => {
      closed = resolve;
    });
    this.#broken = new Promise((_, reject) => {
      socket.on('error', reject);
      socket.on('end', () => {
        if (this.#ending) closed();
        else reject(new Error('it closed the connection'));
      });
    });
    this.#broken.catch(() => {});
  }

  /** Resolves when the bytes have been handed to the kernel. */
  async send(bytes: Buffer): Promise<void> {
    const sent = new Promise<void>((resolve) => this.#socket.write(bytes, () => resolve()));
    await Promise.race([sent, this.#broken]);
  }

  /** Half-closes the connection. Resolves when the collector has read everything and closed its side. */
  async finish(): Promise<void> {
    this.#ending = true;
    this.#socket.end();
    await Promise.race([this.#closed, this.#broken]);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Rejects as soon as the connection breaks. */
  async pause(ms: number): Promise<void> {
    await Promise.race([pause(ms), this.#broken]);
  }
}
