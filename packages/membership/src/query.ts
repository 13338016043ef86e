import * as v from 'valibot';

/** A question that nodes ask each other. Both ends check what they receive against its schemas. */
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

/** Payloads travel as JSON, of which about 850 bytes fit. */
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
 * Asks a balancer to send no new requests to a node. It answers as soon as it sends none: `applied`, and how many
 * requests it still has in flight there. With `idle` it need not be asked `idleQuery`; an earlier release never says so.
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
   * The nodes that are to answer, the asking one only if it is named; `ask` resolves as soon as all of them have.
   * Without it, any node may answer. The names travel with the query and count towards its 1,024 bytes.
   */
  nodes?: readonly string[];
  /** How long to wait, ms. Gossip takes up to 200 of it to reach all nodes. */
  timeoutMs: number;
  /** Called after each answer: whether the answers so far are enough. */
  until?: (answers: ReadonlyMap<string, Answer>) => boolean;
  /** When it aborts, `ask` rejects with its reason. */
  signal?: AbortSignal;
}

export interface Answers<Answer> {
  /** By the name of the node. */
  answers: Map<string, Answer>;
  /** Nodes that could not answer, or answered something else, and why. */
  refused: Map<string, string>;
  /** Those of `nodes` that did not answer in time: an answer is one UDP packet, and may be lost. */
  missing: string[];
}

/** What a handler gets besides the payload. */
export interface QueryContext {
  /** The agent of the node that asks: see `agentName`. */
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
   * Answers a query from now on. What the handler throws reaches the asking node as a refusal; what it returns after
   * the deadline is dropped. Throws `QUERY_ANSWERED_TWICE`.
   */
  answer<Ask, Answer>(query: Query<Ask, Answer>, handler: AnswerHandler<Ask, Answer>): void;
}
