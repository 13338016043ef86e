import { isMembershipError } from './errors.ts';
import type { Log } from './log.ts';
import { ReconnectingClient } from './reconnecting-client.ts';
import { type RpcOptions, SerfClient } from './serf-client.ts';
import type { MemberRecord, QueryBody, QueryEventRecord, QueryRecord } from './wire.ts';

export interface AgentOptions {
  rpc: RpcOptions;
  log: Log;
  /**
   * Called on every connection. Later events are delivered, but earlier state must be read from the agent.
   */
  onConnected(): void;
  /** Called when the connection is lost, or cannot be made. */
  onDisconnected(): void;
  /** Called when the members may have changed. If omitted, the agent's log is not streamed. */
  onMemberEvent?(): void;
  /** Called for each line of the agent's log that is not a member event. */
  onLogLine?(line: string): void;
  /** Called for each incoming query. `respond` sends an answer of at most 1,024 bytes. */
  onQuery(query: QueryEventRecord, respond: (payload: Uint8Array) => Promise<void>): void;
}

/** The pool size for slow commands. The typical load is setting tags and joining two balancers. */
const MAX_IDLE = 2;

/**
 * The agent's error after 5 s if it has set its tags, but dropped their broadcast for another of the same size
 * (hashicorp/memberlist#263). Some members would then miss the change until the next full sync, up to 30 s later.
 */
const BROADCAST_TIMEOUT = 'timeout waiting for update broadcast';

/**
 * Log lines that report a change 1-3 s before the agent's member events, which it delays and merges. The intents to
 * leave and to join are lines of level DEBUG, the others of INFO; the monitor's level does not depend on the agent's
 * (Serf 0.10, serf/serf.go and serf/delegate.go). A member that was wrongly reported as leaving refutes that by an
 * intent to join, which is the only sign of it.
 */
const MEMBER_EVENT = /EventMember(?:Join|Leave|Failed|Update|Reap)|message(?:Leave|Join)Type/;

export function isMemberEvent(line: string): boolean {
  return MEMBER_EVENT.test(line);
}

/**
 * A client for the local Serf agent that survives agent restarts. The agent handles each connection's
 * requests serially, so this class uses several: a persistent one for events and incoming queries, one for
 * quick requests, and one per concurrent slow command.
 */
export class Agent {
  readonly #rpc: RpcOptions;
  readonly #events: ReconnectingClient;
  readonly #quick: ReconnectingClient;
  readonly #slow = new Set<SerfClient>();
  /** The connections in `#slow` that are not running a command. */
  readonly #idle = new Set<SerfClient>();
  #closed = false;

  constructor({ rpc, log, onConnected, onDisconnected, onMemberEvent, onLogLine, onQuery }: AgentOptions) {
    const agent = `${rpc.host}:${rpc.port}`;
    let wasConnected = false;
    this.#rpc = rpc;
    this.#events = new ReconnectingClient({
      rpc,
      prepare: async (client) => {
        const queries = client.queries((query) => {
          onQuery(query, (payload) => client.respond(query.ID, payload));
        });
        const monitor =
          onMemberEvent &&
          client.monitor('DEBUG', (line) => (isMemberEvent(line) ? onMemberEvent() : onLogLine?.(line)));
        await Promise.all([queries, monitor]);
      },
      onReady: () => {
        log.info({ agent }, wasConnected ? 'reconnected to the Serf agent' : 'connected to the Serf agent');
        wasConnected = true;
        onConnected();
      },
      onOutage: (reason) => {
        if (wasConnected) log.warn({ agent, reason }, 'lost the connection to the Serf agent; reconnecting');
        else log.info({ agent, reason }, 'waiting for the Serf agent');
        onDisconnected();
      },
    });
    this.#quick = new ReconnectingClient({
      rpc,
      onOutage: (reason) => log.debug({ agent, reason }, 'lost the secondary connection to the Serf agent'),
    });
  }

  /**
   * Waits for the agent. Throws `RPC_CLOSED` or `RPC_TIMEOUT` if it fails, and `ROOM_CLOSED` after `close()`.
   */
  async members(): Promise<MemberRecord[]> {
    return (await this.#quick.client()).members();
  }

  /** Waits for the agent, then sends the query unless `signal` has aborted. */
  async query(query: QueryBody, signal: AbortSignal, onRecord: (record: QueryRecord) => void): Promise<void> {
    const client = await this.#quick.client();
    if (!signal.aborted) await client.query(query, onRecord);
  }

  /** Resolves when the tags have been gossiped, usually after 100-300 ms. */
  async tags(tags: Readonly<Record<string, string>>, deleted: readonly string[]): Promise<void> {
    try {
      await this.#runSlow((client) => client.tags(tags, deleted));
    } catch (error) {
      if (!isMembershipError(error, 'RPC_REFUSED') || !error.message.includes(BROADCAST_TIMEOUT)) throw error;
      // An empty change broadcasts the agent's current tags, so it cannot undo a later change.
      await this.#runSlow((client) => client.tags({}, []));
    }
  }

  /** Resolves with the number of addresses that were joined successfully. */
  join(addresses: readonly string[]): Promise<number> {
    return this.#runSlow((client) => client.join(addresses));
  }

  /** Broadcasts a leave on behalf of another member. */
  forceLeave(name: string): Promise<void> {
    return this.#runSlow((client) => client.forceLeave(name));
  }

  /** Resolves when the agent has closed its side of all connections, or after `limitMs`. */
  async close(limitMs?: number): Promise<void> {
    this.#closed = true;
    const all = [this.#events, this.#quick, ...this.#slow];
    await Promise.all(all.map((client) => client.close(limitMs)));
  }

  /**
   * Uses an idle or new connection. Connecting takes a few ms, whereas queuing behind a command takes
   * hundreds.
   */
  async #runSlow<T>(command: (client: SerfClient) => Promise<T>): Promise<T> {
    const [idle] = this.#idle;
    const client = idle ?? (await this.#connectSlow());
    this.#idle.delete(client);
    try {
      return await command(client);
    } finally {
      if (this.#closed || this.#idle.size >= MAX_IDLE) void client.close();
      // Reuse the connection only if it is still open; a timeout closes it.
      else if (this.#slow.has(client)) this.#idle.add(client);
    }
  }

  async #connectSlow(): Promise<SerfClient> {
    const client = await SerfClient.connect(this.#rpc);
    this.#slow.add(client);
    void client.closed.then(() => {
      this.#slow.delete(client);
      this.#idle.delete(client);
    });
    return client;
  }
}
