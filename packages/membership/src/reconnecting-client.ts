import { setTimeout as pause } from 'node:timers/promises';
import { Backoff } from './backoff.ts';
import { type Deferred, defer } from './deferred.ts';
import { closedError, messageOf } from './errors.ts';
import { type RpcOptions, SerfClient } from './serf-client.ts';

/** A new agent starts listening at about the time of the first attempt, and the node's first request waits for it. */
const MIN_RETRY_MS = 10;
const MAX_RETRY_MS = 1_000;

export interface ReconnectingOptions {
  rpc: RpcOptions;
  /** Sets up subscriptions on each new connection before it is used. */
  prepare?(client: SerfClient): Promise<void>;
  onReady?(): void;
  /** Called once per outage. Reconnection attempts then back off from 10 ms to 1 s. */
  onOutage(reason: string): void;
}

/** Keeps a connection to the agent until `close()`. */
export class ReconnectingClient {
  readonly #options: ReconnectingOptions;
  readonly #closing = new AbortController();
  #client: Deferred<SerfClient> = defer();

  constructor(options: ReconnectingOptions) {
    this.#options = options;
    void this.#keepConnected();
  }

  /** Waits for a connection. Throws `ROOM_CLOSED` after `close()`. */
  client(): Promise<SerfClient> {
    return this.#client.promise;
  }

  /** Resolves when the agent has closed its side of the connection, or after `limitMs`. */
  async close(limitMs?: number): Promise<void> {
    const reason = closedError();
    this.#closing.abort(reason);
    const last = this.#client;
    const closed = last.promise.then(
      (client) => client.close(limitMs),
      () => {},
    );
    last.reject(reason);
    this.#client = defer();
    this.#client.reject(reason);
    await closed;
  }

  async #keepConnected(): Promise<void> {
    const backoff = new Backoff(MIN_RETRY_MS, MAX_RETRY_MS);
    let outage = false;
    while (!this.#closing.signal.aborted) {
      let reason: unknown;
      try {
        const client = await this.#connect();
        outage = false;
        backoff.reset();
        reason = await client.closed;
      } catch (error) {
        reason = error;
      }
      if (this.#closing.signal.aborted) return;
      if (!outage) this.#options.onOutage(messageOf(reason));
      outage = true;
      await pause(backoff.next(), undefined, { signal: this.#closing.signal }).catch(() => {});
    }
  }

  async #connect(): Promise<SerfClient> {
    const client = await SerfClient.connect(this.#options.rpc);
    try {
      await this.#options.prepare?.(client);
      this.#closing.signal.throwIfAborted();
    } catch (error) {
      void client.close();
      throw error;
    }
    this.#client.resolve(client);
    void client.closed.then(() => {
      if (!this.#closing.signal.aborted) this.#client = defer();
    });
    this.#options.onReady?.();
    return client;
  }
}
