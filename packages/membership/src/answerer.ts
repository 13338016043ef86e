import { openAsk, sealAnswer, sealRefusal } from './envelope.ts';
import { isMembershipError, MembershipError, messageOf } from './errors.ts';
import type { Log } from './log.ts';
import type { AnswerHandler, Query } from './query.ts';
import type { QueryEventRecord } from './wire.ts';

/** The time that a query and its answer take on the network: one gossip interval. */
const TRAVEL_MS = 250;

/**
 * How long a handler may take. The reserve for travel grows with the timeout, because an asker that gets no answer from
 * a slow node retries with a longer one.
 */
function handlerBudgetMs(timeoutMs: number): number {
  return Math.max(timeoutMs - Math.max(TRAVEL_MS, timeoutMs / 4), timeoutMs / 2);
}

type Respond = (payload: Uint8Array) => Promise<void>;
type Deliver = (record: QueryEventRecord, respond: Respond) => Promise<void>;

/** Answers incoming queries by their handlers. */
export class Answerer {
  readonly #log: Log;
  readonly #handlers = new Map<string, Deliver>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** As `Queries.answer`. */
  answer<Ask, Answer>(query: Query<Ask, Answer>, handler: AnswerHandler<Ask, Answer>): void {
    if (this.#handlers.has(query.name)) {
      throw new MembershipError('QUERY_ANSWERED_TWICE', `The query "${query.name}" already has a handler`);
    }
    this.#handlers.set(query.name, (record, respond) => this.#handle(query, handler, record, respond));
  }

  /** Resolves when the query was answered, or has no handler here. Never rejects. */
  async deliver(record: QueryEventRecord, respond: Respond): Promise<void> {
    try {
      await this.#handlers.get(record.Name)?.(record, respond);
    } catch (error) {
      // The deadline has passed at the agent, or the agent is gone.
      this.#log.debug({ query: record.Name, reason: messageOf(error) }, 'the answer came too late');
    }
  }

  async #handle<Ask, Answer>(
    query: Query<Ask, Answer>,
    handler: AnswerHandler<Ask, Answer>,
    record: QueryEventRecord,
    respond: Respond,
  ): Promise<void> {
    const opened = openAsk(record.Payload, query.ask);
    if ('refused' in opened) {
      this.#log.debug({ query: query.name, reason: opened.refused }, 'a query does not match its schema');
      return;
    }
    const { from, nonce, limitMs, ask } = opened.content;
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), handlerBudgetMs(limitMs));
    const context = { from, signal: deadline.signal };
    const answering = async () => sealAnswer(await handler(ask, context));
    const sealed = await answering().catch((error) => sealRefusal(messageOf(error)));
    clearTimeout(timer);
    this.#log.debug({ query: query.name, from, nonce, late: deadline.signal.aborted }, 'answering a query');
    await respond(sealed).catch((error) => {
      if (!isMembershipError(error, 'RPC_REFUSED') || !error.message.includes('exceeds limit')) throw error;
      return respond(sealRefusal(`its answer of ${sealed.length} bytes does not fit in one packet`));
    });
  }
}
