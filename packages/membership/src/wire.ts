import * as v from 'valibot';

/*
 * Serf's RPC, IPC version 1, as in `serf agent` 0.10, with its Go field names. Unknown keys are ignored silently.
 * Source: hashicorp/serf, cmd/serf/command/agent/ipc.go.
 */

export const IPC_VERSION = 1;

/** The only error response that omits the command's usual body. */
export const AUTHENTICATION_REQUIRED = 'Authentication required';
export const INVALID_AUTH_TOKEN = 'Invalid authentication token';

const WholeNumber = v.pipe(v.number(), v.integer());

/**
 * The bytes are copied because the decoder returns views of the socket's chunks. An empty Go slice arrives as
 * nil.
 */
const Bytes = v.pipe(
  v.nullable(v.instance(Uint8Array)),
  v.transform((bytes) => new Uint8Array(bytes ?? [])),
);

const Strings = v.pipe(
  v.nullable(v.record(v.string(), v.string())),
  v.transform((map) => map ?? {}),
);

export const ResponseHeader = v.object({ Seq: WholeNumber, Error: v.string() });
export type ResponseHeader = v.InferOutput<typeof ResponseHeader>;

/** `Addr`: 4 bytes, or 16. `Status`: none, alive, leaving, left or failed. */
const MemberRecord = v.object({
  Name: v.string(),
  Addr: Bytes,
  Port: WholeNumber,
  Tags: Strings,
  Status: v.string(),
});
export type MemberRecord = v.InferOutput<typeof MemberRecord>;

const MembersReply = v.object({
  Members: v.pipe(
    v.nullable(v.array(MemberRecord)),
    v.transform((members) => members ?? []),
  ),
});

const JoinReply = v.object({ Num: WholeNumber });

/** A query that reached the agent, as `stream` delivers it. */
export const QueryEventRecord = v.object({
  Event: v.literal('query'),
  ID: WholeNumber,
  LTime: WholeNumber,
  Name: v.string(),
  Payload: Bytes,
});
export type QueryEventRecord = v.InferOutput<typeof QueryEventRecord>;

/** One line of the agent's log. */
export const MonitorRecord = v.object({ Log: v.string() });

/** A query result. `ack` and `response` records identify their sender, and `done` arrives at the deadline. */
export const QueryRecord = v.object({
  Type: v.picklist(['ack', 'response', 'done']),
  From: v.string(),
  Payload: Bytes,
});
export type QueryRecord = v.InferOutput<typeof QueryRecord>;

export interface QueryBody {
  /** Empty for all nodes. */
  FilterNodes: readonly string[];
  RequestAck: boolean;
  /** How many other nodes send each response a second time. */
  RelayFactor: number;
  /** Nanoseconds. */
  Timeout: number;
  Name: string;
  Payload: Uint8Array;
}

const none = undefined;

interface Command {
  /** The body of its response, if it has one. */
  reply: v.GenericSchema | undefined;
  /** The timeout in ms. It exceeds the agent's own timeouts, which allow for a slow cluster. */
  limitMs: number;
}

/**
 * `stop` is omitted because stopping a stream can crash the agent (send on closed channel). A stream
 * therefore lasts as long as its connection.
 */
export const COMMANDS = {
  handshake: { reply: none, limitMs: 10_000 },
  auth: { reply: none, limitMs: 10_000 },
  // Each unresponsive address takes 10 s, and they are tried in sequence.
  join: { reply: JoinReply, limitMs: 120_000 },
  // The agent responds once the leave has been gossiped.
  'force-leave': { reply: none, limitMs: 30_000 },
  members: { reply: MembersReply, limitMs: 15_000 },
  // The agent responds once the tags have been gossiped, or after 5 s.
  tags: { reply: none, limitMs: 30_000 },
  stream: { reply: none, limitMs: 10_000 },
  monitor: { reply: none, limitMs: 10_000 },
  query: { reply: none, limitMs: 10_000 },
  respond: { reply: none, limitMs: 10_000 },
} as const satisfies Record<string, Command>;

export type CommandName = keyof typeof COMMANDS;
