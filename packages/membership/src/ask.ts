import * as v from 'valibot';
import { currentRecords, nodeNameOf } from './agent-name.ts';
import { complaint } from './complaint.ts';
import { crypto } from './crypto.ts';
import { askDirectly } from './direct-query.ts';
import { openAnswer, sealAsk } from './envelope.ts';
import { isMembershipError, MembershipError } from './errors.ts';
import type { Log } from './log.ts';
import type { Answers, AskOptions, Query } from './query.ts';
import type { MemberRecord, QueryBody, QueryRecord } from './wire.ts';

/**
 * Sends a query unless `signal` aborts first. Resolves once it is sent; `onRecord` then receives the results.
 */
export type SendQuery = (
  query: QueryBody,
  signal: AbortSignal,
  onRecord: (record: QueryRecord) => void,
) => Promise<void>;

export interface Asker {
  /** The name of the asking node's agent. */
  self: string;
  /** The agent's member list. */
  records: readonly MemberRecord[];
  send: SendQuery;
  log: Log;
}

/** Implements `Queries.ask`. */
export async function ask<Ask, Answer>(
  { self, records, send, log }: Asker,
  query: Query<Ask, Answer>,
  payload: Ask,
  options: AskOptions<Answer>,
): Promise<Answers<Answer>> {
  options.signal?.throwIfAborted();
  const nonce = crypto().randomBytes(6).toString('hex');
  const agents = agentsOf(options.nodes, records);
  const body = bodyOf({ from: self, nonce }, query, payload, { ...options, agents: [...agents.keys()] });
  const tally = new Tally(query.answer, options);
  // Return early for an empty node list, which the agent would treat as "all nodes".
  if (tally.isComplete()) return tally.result();
  log.debug({ query: query.name, nonce, nodes: options.nodes }, 'asking');
  const nodeOf = (agent: string) => agents.get(agent) ?? nodeOfAgent(agent, records);
  return await new Promise((resolve, reject) => {
    const over = new AbortController();
    const finish = () => {
      over.abort();
      resolve(tally.result());
    };
    const fail = (error: unknown) => {
      over.abort();
      reject(error);
    };
    // The agent sends `done` at the same deadline, but not if it exits first.
    const limit = setTimeout(finish, options.timeoutMs);
    const onAbort = () => fail(options.signal?.reason);
    options.signal?.addEventListener('abort', onAbort);
    over.signal.addEventListener('abort', () => {
      clearTimeout(limit);
      options.signal?.removeEventListener('abort', onAbort);
    });
    const onRecord = (record: QueryRecord) => {
      if (over.signal.aborted) return;
      try {
        if (record.Type === 'response') tally.add(nodeOf(record.From), record.Payload);
        if (record.Type === 'done' || tally.isComplete()) finish();
      } catch (error) {
        // The caller's `until` callback threw.
        fail(error);
      }
    };
    send(body, over.signal, onRecord).catch((error) => fail(asTooLong(query.name, error) ?? error));
    for (const member of query.isDirect ? records.filter(({ Name }) => agents.has(Name)) : []) {
      void askDirectly(member, body, over.signal).then(
        (Payload) => Payload && onRecord({ Type: 'response', From: member.Name, Payload }),
      );
    }
  });
}

/** Maps agent names to node names. An unknown node's agent is assumed to have the plain node name. */
function agentsOf(
  nodes: readonly string[] = [],
  records: readonly MemberRecord[],
): ReadonlyMap<string, string> {
  if (nodes.length === 0) return new Map();
  const current = currentRecords(records);
  return new Map(nodes.map((node) => [current.get(node)?.Name ?? node, node]));
}

function nodeOfAgent(agent: string, records: readonly MemberRecord[]): string {
  const record = records.find(({ Name }) => Name === agent);
  return record ? nodeNameOf(record) : agent;
}

function bodyOf<Ask, Answer>(
  sender: { from: string; nonce: string },
  query: Query<Ask, Answer>,
  payload: Ask,
  { agents, timeoutMs }: Pick<AskOptions<Answer>, 'timeoutMs'> & { readonly agents: string[] },
): QueryBody {
  const parsed = v.safeParse(query.ask, payload);
  if (!parsed.success) {
    const what = `Cannot send the query "${query.name}": ${complaint('payload', parsed.issues[0])}`;
    throw new MembershipError('QUERY_INVALID', what);
  }
  return {
    FilterNodes: agents,
    RequestAck: false,
    RelayFactor: 0,
    Timeout: Math.round(timeoutMs * 1e6),
    Name: query.name,
    Payload: sealAsk({ ...sender, limitMs: timeoutMs, ask: parsed.output }),
  };
}

/** The answers so far. */
class Tally<Answer> {
  readonly #schema: v.GenericSchema<Answer>;
  readonly #nodes: ReadonlySet<string> | undefined;
  readonly #until: (answers: ReadonlyMap<string, Answer>) => boolean;
  readonly #answers = new Map<string, Answer>();
  readonly #rejected = new Map<string, string>();

  constructor(schema: v.GenericSchema<Answer>, { nodes, until = () => false }: AskOptions<Answer>) {
    this.#schema = schema;
    this.#nodes = nodes && new Set(nodes);
    this.#until = until;
  }

  add(node: string, payload: Uint8Array): void {
    if (this.#nodes && !this.#nodes.has(node)) return;
    const opened = openAnswer(payload, this.#schema);
    if ('refused' in opened) this.#rejected.set(node, opened.refused);
    else this.#answers.set(node, opened.content);
  }

  isComplete(): boolean {
    if (this.#nodes !== undefined && this.#missing().length === 0) return true;
    return this.#answers.size > 0 && this.#until(this.#answers);
  }

  result(): Answers<Answer> {
    return { answers: this.#answers, refused: this.#rejected, missing: this.#missing() };
  }

  #missing(): string[] {
    return [...(this.#nodes ?? [])].filter((name) => !this.#answers.has(name) && !this.#rejected.has(name));
  }
}

/** The size limit applies to the whole message, including filters, so only the agent can check it. */
function asTooLong(query: string, error: unknown): MembershipError | undefined {
  if (!isMembershipError(error, 'RPC_REFUSED') || !error.message.includes('exceeds limit')) return undefined;
  return new MembershipError('QUERY_TOO_LONG', `The query "${query}" is too large`, { cause: error });
}
