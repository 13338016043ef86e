import type { DirectQuery } from './direct-query.ts';
import { type AskEnvelope, openAsk, sealAnswer, sealRejection } from './envelope.ts';
import { isMembershipError, MembershipError, messageOf } from './errors.ts';
import type { Log } from './log.ts';
import type { AnswerHandler, Query } from './query.ts';
import type { QueryBody } from './wire.ts';

/** The time that a query and its answer take on the network: one gossip interval. */
const TRAVEL_MS = 250;

/**
 * How long a handler may take. The reserve for travel grows with the timeout, because an asker that gets no answer from
 * a slow node retries with a longer one.
 */
function handlerBudgetMs(timeoutMs: number): number {
  return Math.max(timeoutMs - Math.max(TRAVEL_MS, timeoutMs / 4), timeoutMs / 2);
}

/** Gossip delivers its copy of a direct query well within this time, if at all. */
const REMEMBERED_MS = 60_000;

type Respond = (payload: Uint8Array) => Promise<void>;
type IsSender = (agent: string) => boolean;

interface Handler {
  readonly isDirect: boolean;
  /** Returns the sealed answer; undefined for an invalid query or another sender. */
  readonly answer: (payload: Uint8Array, isSender: IsSender) => Promise<Uint8Array | undefined>;
}

/** Dispatches incoming queries to their handlers. */
export class Answerer {
  readonly #log: Log;
  readonly #handlers = new Map<string, Handler>();
  /** The answers to recent direct queries. The second copy of a drain must not drain a node that has since returned. */
  readonly #recent = new Map<string, Promise<Uint8Array>>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Implements `Queries.answer`. */
  answer<Ask, Answer>(query: Query<Ask, Answer>, handler: AnswerHandler<Ask, Answer>): void {
    const { name, isDirect = false } = query;
    if (this.#handlers.has(name)) {
      throw new MembershipError('QUERY_ANSWERED_TWICE', `The query "${name}" already has a handler`);
    }
    const answer = async (payload: Uint8Array, isSender: IsSender) => {
      const opened = openAsk(payload, query.ask);
      if ('refused' in opened) {
        this.#log.debug({ query: name, reason: opened.refused }, 'a query does not match its schema');
        return undefined;
      }
      const { from, nonce } = opened.content;
      if (!isSender(from)) return undefined;
      const run = () => this.#run(name, handler, opened.content);
      return await (isDirect ? this.#once(`${name} ${from} ${nonce}`, run) : run());
    };
    this.#handlers.set(name, { isDirect, answer });
  }

  /** Resolves when a gossiped query was answered, or has no handler here. Never rejects. */
  async deliver({ Name, Payload }: Pick<QueryBody, 'Name' | 'Payload'>, respond: Respond): Promise<void> {
    const sealed = await this.#handlers.get(Name)?.answer(Payload, () => true);
    if (!sealed) return;
    try {
      await respond(sealed).catch((error) => {
        if (!isMembershipError(error, 'RPC_REFUSED') || !error.message.includes('exceeds limit')) throw error;
        return respond(sealRejection(`its answer of ${sealed.length} bytes does not fit in one packet`));
      });
    } catch (error) {
      // The deadline has passed at the agent, or the agent is gone.
      this.#log.debug({ query: Name, reason: messageOf(error) }, 'the answer came too late');
    }
  }

  /** Returns the sealed answer; undefined unless the query may be sent directly, and comes from its stated sender. */
  async answerDirect({ Name, Payload }: DirectQuery, isSender: IsSender): Promise<Uint8Array | undefined> {
    const handler = this.#handlers.get(Name);
    return handler?.isDirect ? await handler.answer(Payload, isSender) : undefined;
  }

  #once(key: string, run: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const known = this.#recent.get(key);
    if (known) return known;
    const answer = run();
    this.#recent.set(key, answer);
    setTimeout(() => this.#recent.delete(key), REMEMBERED_MS).unref();
    return answer;
  }

  async #run<Ask, Answer>(
    query: string,
    handler: AnswerHandler<Ask, Answer>,
    { from, nonce, limitMs, ask }: AskEnvelope & { ask: Ask },
  ): Promise<Uint8Array> {
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), handlerBudgetMs(limitMs));
    const answering = async () => sealAnswer(await handler(ask, { from, signal: deadline.signal }));
    const sealed = await answering().catch((error) => sealRejection(messageOf(error)));
    clearTimeout(timer);
    this.#log.debug({ query, from, nonce, late: deadline.signal.aborted }, 'answering a query');
    return sealed;
  }
}
