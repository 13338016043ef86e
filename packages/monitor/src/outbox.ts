import { randomUUID } from 'node:crypto';
import { type Log, OneAtATime } from '@rollcall/membership';
import { type Config, webhookOf } from './config.ts';
import { digestOf } from './file-store.ts';
import { firing, type Notice } from './judge/incidents.ts';
import type { Problem } from './protocol.ts';
import type { State, Store } from './state.ts';
import { type Delivery, post } from './webhook/webhook.ts';

const MESSAGES_MAX = 100;
const TEXT_MAX = 1_000;
/** The longest pause between two attempts, in checks. */
const BACKOFF_MAX = 30;

/** Delivers messages in order. Each is stored before it is sent, so only a crash during its delivery repeats it. */
export class Outbox {
  readonly #config: Config;
  readonly #store: Store;
  readonly #log: Log;
  readonly #deliveries = new OneAtATime(() => this.#deliver());
  #failures = 0;
  #retry: NodeJS.Timeout | undefined;
  /** The webhook has specified the time of the retry. */
  #isThrottled = false;
  #isClosed = false;

  constructor(config: Config, store: Store, log: Log) {
    this.#config = config;
    this.#store = store;
    this.#log = log;
    const webhook = config.webhook && digestOf(config.webhook.url);
    // A new receiver gets the current problems instead of its predecessor's backlog.
    if (webhook !== store.state.webhook)
      void this.add(store.state.incidents.map(firing), {
        webhook,
        outbox: [],
        rejected: [],
        webhookFailure: undefined,
      });
    else void this.#deliveries.run();
  }

  /** Stores messages together with the changes that have caused them. Resolves when the outbox is empty or has to wait. */
  add(notices: readonly Notice[], changes: Partial<State>): Promise<void> {
    const { app, webhook } = this.#config;
    const time = new Date().toISOString();
    for (const { status, kind, text } of notices) this.#log.info({ status, kind }, text);
    const added = (webhook ? notices : []).map((notice) => ({
      id: randomUUID(),
      ...notice,
      text: notice.text.slice(0, TEXT_MAX),
      app,
      time,
    }));
    const outbox = [...(changes.outbox ?? this.#store.state.outbox), ...added];
    if (outbox.length > MESSAGES_MAX)
      this.#log.warn({ count: outbox.length - MESSAGES_MAX }, 'dropping the oldest undelivered messages');
    const stored = this.#store.update({ ...changes, outbox: outbox.slice(-MESSAGES_MAX) });
    return added.length === 0 ? stored : this.#deliveries.run();
  }

  /** Queues the rejected announcements again, because a proxy may reject requests while the receiver behind it restarts. */
  async retryRejected(): Promise<void> {
    const { outbox, rejected } = this.#store.state;
    if (rejected.length === 0) return;
    await this.#store.update({ outbox: [...this.#stillOpen(rejected), ...outbox], rejected: [] });
    await this.#deliveries.run();
  }

  /** Waits for the current attempt, because the next monitor would repeat one that is cut short. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#deliveries.run();
    clearTimeout(this.#retry);
  }

  async #deliver(): Promise<void> {
    const webhook = webhookOf(this.#config);
    const store = this.#store;
    for (;;) {
      const [message] = store.state.outbox;
      await store.update({});
      if (!webhook || !message || this.#isClosed || this.#isThrottled) return;
      clearTimeout(this.#retry);
      const delivery = await post(webhook, message);
      const webhookFailure = failureAfter(delivery, store.state.webhookFailure, 'webhook', this.#log);
      if (delivery.outcome === 'temporary') {
        this.#retryLater(delivery.retryAfterMs);
        return await store.update({ webhookFailure });
      }
      this.#failures = 0;
      const rejected = [
        ...store.state.rejected.filter((each) => !isSameProblem(each, message)),
        ...(delivery.outcome === 'permanent' ? [message] : []),
      ];
      await store.update({
        rejected: this.#stillOpen(rejected),
        webhookFailure,
        outbox: store.state.outbox.filter(({ id }) => id !== message.id),
      });
    }
  }

  #stillOpen(messages: State['outbox']): State['outbox'] {
    const { incidents } = this.#store.state;
    return messages.filter(
      (message) => message.status === 'firing' && incidents.some((each) => isSameProblem(each, message)),
    );
  }

  #retryLater(requestedMs = 0): void {
    const backoffMs = this.#config.intervalMs * Math.min(BACKOFF_MAX, 2 ** (this.#failures - 1));
    this.#failures += 1;
    this.#isThrottled = requestedMs > 0;
    this.#retry = setTimeout(
      () => {
        this.#isThrottled = false;
        void this.#deliveries.run();
      },
      Math.max(requestedMs, backoffMs),
    );
  }
}

function isSameProblem(one: Pick<Problem, 'kind' | 'subject'>, other: Notice): boolean {
  return one.kind === other.kind && one.subject === other.subject;
}

/** Logs a failure unless it repeats the previous one. */
export function failureAfter(
  delivery: Delivery,
  before: Problem | undefined,
  kind: 'webhook' | 'heartbeat',
  log: Log,
): Problem | undefined {
  if (delivery.outcome === 'delivered') return undefined;
  const text = `The last request to the ${kind} URL failed: ${delivery.reason}.`;
  if (text !== before?.text) log.warn({ kind }, text);
  return { kind, text, since: before?.since ?? Date.now() };
}
