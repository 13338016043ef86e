import * as v from 'valibot';

/** A typed Serf query. Both sides validate what they receive against its schemas. */
export interface Query<Ask, Answer> {
  readonly name: string;
  readonly ask: v.GenericSchema<Ask>;
  readonly answer: v.GenericSchema<Answer>;
  /**
   * Named nodes also get it over a direct connection, which is faster than gossip. That connection is not encrypted,
   * and the sender is identified only by its address.
   */
  readonly isDirect?: boolean;
}

/** Payloads are sent as JSON and are limited to about 850 bytes. */
export function defineQuery<Ask, Answer>(query: Query<Ask, Answer>): Query<Ask, Answer> {
  return Object.freeze({ ...query });
}

const DrainedNode = v.object({
  node: v.string(),
  /** Its instance ID. */
  boot: v.string(),
});
const InFlight = v.pipe(v.number(), v.integer(), v.minValue(0));

/**
 * Asks a balancer to stop sending new requests to a node. Once it has, it answers with `applied` and the
 * number of requests still in flight. If the answer includes `idle`, `idleQuery` can be skipped; earlier
 * versions never include it.
 */
export const drainQuery = defineQuery({
  name: 'drain',
  isDirect: true,
  ask: DrainedNode,
  answer: v.object({ applied: v.boolean(), inFlight: InFlight, idle: v.exactOptional(v.literal(true)) }),
});

/**
 * Asks a balancer to answer when it has no requests in flight at a node, in any of its HAProxy processes. Shortly
 * before the query's deadline it answers `idle: false` and what is still in flight.
 */
export const idleQuery = defineQuery({
  name: 'idle',
  isDirect: true,
  ask: DrainedNode,
  answer: v.object({ idle: v.boolean(), inFlight: InFlight }),
});

export interface AskOptions<Answer> {
  /**
   * The nodes to query. The local node is included only if it is listed. `ask` resolves as soon as all have
   * answered. If omitted, any node may answer. The names count towards the query's limit of 1,024 bytes.
   */
  nodes?: readonly string[];
  /** The timeout in ms. It includes up to 200 ms for gossip to reach all nodes. */
  timeoutMs: number;
  /** Called after each answer. Return true to stop waiting for more. */
  until?: (answers: ReadonlyMap<string, Answer>) => boolean;
  /** When it aborts, `ask` rejects with its reason. */
  signal?: AbortSignal;
}

export interface Answers<Answer> {
  /** Keyed by node name. */
  answers: Map<string, Answer>;
  /** The nodes whose handler failed or whose answer was invalid, with the reason. */
  refused: Map<string, string>;
  /** The `nodes` that did not answer in time. An answer is a single UDP packet and may be lost. */
  missing: string[];
}

/** What a handler gets besides the payload. */
export interface QueryContext {
  /** The sender's agent name. See `agentName`. */
  from: string;
  /** Aborts when an answer would come too late. */
  signal: AbortSignal;
}

export type AnswerHandler<Ask, Answer> = (payload: Ask, context: QueryContext) => Promise<Answer>;

export interface Queries {
  /**
   * Asks all nodes, or those named. Rejects with `QUERY_INVALID` (the payload), `QUERY_TOO_LONG`, `ROOM_CLOSED`, or
   * with `RPC_CLOSED`, `RPC_TIMEOUT` when the agent fails before the query is sent. Nodes that do not answer are not an
   * error.
   */
  ask<Ask, Answer>(
    query: Query<Ask, Answer>,
    payload: Ask,
    options: AskOptions<Answer>,
  ): Promise<Answers<Answer>>;
  /**
   * Registers the handler for a query. An error that it throws appears in the sender's `refused`, and an
   * answer after the deadline is dropped. Throws `QUERY_ANSWERED_TWICE`.
   */
  answer<Ask, Answer>(query: Query<Ask, Answer>, handler: AnswerHandler<Ask, Answer>): void;
}
