import type { MembershipError } from './errors.ts';
import { parseBody, type RpcAddress, RpcConnection } from './rpc-connection.ts';
import {
  IPC_VERSION,
  type MemberRecord,
  MonitorRecord,
  type QueryBody,
  QueryEventRecord,
  QueryRecord,
} from './wire.ts';

export interface RpcOptions extends RpcAddress {
  /** The agent's `rpc_auth`. */
  authKey: string;
}

export type LogLevel = 'TRACE' | 'DEBUG' | 'INFO' | 'WARN' | 'ERR';

/**
 * A typed connection to one Serf agent. Each method can throw `MembershipError`: `RPC_REFUSED` with the
 * agent's message, `RPC_CLOSED`, `RPC_TIMEOUT` or `RPC_GARBLED`. Commands run serially, so use a separate
 * connection for any that must not wait behind a slow one.
 */
export class SerfClient {
  /** Resolves with the reason when the connection closes. Never rejects. */
  readonly closed: Promise<MembershipError>;
  readonly #connection: RpcConnection;

  private constructor(connection: RpcConnection) {
    this.#connection = connection;
    this.closed = connection.closed;
  }

  /** Connects and authenticates. Throws `RPC_UNREACHABLE` or `RPC_UNAUTHORIZED`, too. */
  static async connect({ authKey, ...address }: RpcOptions): Promise<SerfClient> {
    const connection = await RpcConnection.open(address);
    try {
      // Authenticate first, because the agent misreads the body of an unauthenticated command as the next
      // header.
      await Promise.all([
        connection.call('handshake', { Version: IPC_VERSION }),
        connection.call('auth', { AuthKey: authKey }),
      ]);
    } catch (error) {
      void connection.close();
      throw error;
    }
    return new SerfClient(connection);
  }

  /** Returns all members in arbitrary order, including the agent itself and those that left or failed. */
  async members(): Promise<MemberRecord[]> {
    return (await this.#connection.call('members')).Members;
  }

  /**
   * Sets and deletes tags of the agent's own node. Resolves when they have been gossiped: after 100-300 ms, 5 s at
   * most.
   */
  async tags(tags: Readonly<Record<string, string>>, deleted: readonly string[] = []): Promise<void> {
    await this.#connection.call('tags', { Tags: tags, DeleteTags: deleted });
  }

  /**
   * Syncs state with the nodes at these addresses (`host`, `host:port`, `[v6]:port`) in sequence. Resolves
   * with the number of successes. An unresponsive address takes 10 s and delays all of the agent's other
   * joins.
   */
  async join(addresses: readonly string[]): Promise<number> {
    return (await this.#connection.call('join', { Existing: addresses, Replay: false })).Num;
  }

  /** Broadcasts a leave on behalf of the named agent. Resolves when it has been gossiped. */
  async forceLeave(name: string): Promise<void> {
    await this.#connection.call('force-leave', { Node: name });
  }

  /**
   * Streams queries for the lifetime of the connection, because stopping a stream during delivery can crash
   * the agent.
   */
  async queries(onQuery: (query: QueryEventRecord) => void): Promise<void> {
    await this.#connection.subscribe('stream', { Type: 'query' }, (record) => {
      onQuery(parseBody(QueryEventRecord, 'stream', record));
      return 'more';
    });
  }

  /** Streams the agent's log, starting with the last 512 lines. Call it at most once per connection. */
  async monitor(level: LogLevel, onLine: (line: string) => void): Promise<void> {
    await this.#connection.subscribe('monitor', { LogLevel: level }, (record) => {
      onLine(parseBody(MonitorRecord, 'monitor', record).Log);
      return 'more';
    });
  }

  /** Sends a query of at most 1,024 bytes, including filters. The last record has the type `done`. */
  async query(query: QueryBody, onRecord: (record: QueryRecord) => void): Promise<void> {
    await this.#connection.subscribe('query', query, (body) => {
      const record = parseBody(QueryRecord, 'query', body);
      const isLast = record.Type === 'done';
      // At the deadline the agent may send acks and responses without a sender, as it reads from a closed channel.
      if (isLast || record.From !== '') onRecord(record);
      return isLast ? 'last' : 'more';
    });
  }

  /** Answers a query that this connection's stream delivered, once, before its deadline; at most 1,024 bytes. */
  async respond(id: number, payload: Uint8Array): Promise<void> {
    await this.#connection.call('respond', { ID: id, Payload: payload });
  }

  /** Resolves when the agent has closed its side of the connection, or after `limitMs` (default: 1,000). */
  async close(limitMs?: number): Promise<void> {
    await this.#connection.close(limitMs);
  }
}
