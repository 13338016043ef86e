import { setTimeout as sleep } from 'node:timers/promises';
import { type Context, type DrainBudget, steadyNow } from '@rollcall/handler';
import {
  type Answer,
  answered,
  asked,
  dueQuestions,
  isDrained,
  type Progress,
  type Question,
  questionEnded,
  requestsInFlight,
  waitFor,
} from './drain-progress.ts';

export type AskBalancers = (
  question: Question,
  nodes: readonly string[],
  options: {
    readonly timeoutMs: number;
    readonly signal: AbortSignal;
    readonly onAnswer: (node: string, answer: Answer) => void;
    readonly onRejection: (node: string, reason: string) => void;
  },
) => Promise<void>;

export interface DrainParts {
  readonly ask: AskBalancers;
  /** Refreshes the members, which calls `follow` when the balancers have changed. */
  readonly refresh: () => Promise<void>;
  readonly log: Context<unknown>['log'];
  readonly onProgress: () => void;
}

/** A drain's progress, as the node's status reports it. */
export interface DrainStatus {
  readonly askedAt: string;
  readonly balancers: readonly {
    readonly node: string;
    readonly applied: boolean;
    readonly inFlight?: number;
  }[];
}

/** A query is retried after this timeout. `drain` is answered immediately, and `idle` once nothing is in flight. */
const QUERY_TIMEOUT_MS: Record<Question, number> = { drain: 1_000, idle: 2_000 };

/**
 * Serf discards an answer that arrives after its query's timeout, so a fixed timeout would never hear an overloaded
 * balancer. The timeout doubles with each query that a balancer misses, up to this value.
 */
const MAX_QUERY_TIMEOUT_MS = 8_000;

/**
 * The final refresh normally takes a few ms. If the Serf agent is down, it would otherwise use up the whole
 * drain timeout, even on a node without balancers.
 */
const REFRESH_TIMEOUT_MS = 2_000;

/** How long a canceled drain waits for a balancer that has not answered its `drain` query. */
const CANCEL_TIMEOUT_MS = 2_000;

/** The delay between queries, so that a failing balancer is not flooded. */
const RETRY_MS = 100;

/**
 * Has every balancer stop sending new requests to this node, then waits until none is in flight. It waits for
 * an unresponsive balancer as long as that is a live member. The members are refreshed at the start and at
 * the end, because a balancer that has just joined may also send requests.
 */
export class Drain {
  readonly #parts: DrainParts;
  readonly #startedAt = steadyNow();
  readonly #over = new AbortController();
  /** How many queries each balancer has missed. */
  readonly #misses = new Map<string, number>();
  #budget: DrainBudget | undefined;
  #isRefreshing = false;
  /** Undefined until the balancers are known. */
  #progress: Progress | undefined;

  constructor(balancers: readonly string[] | undefined, parts: DrainParts) {
    this.#parts = parts;
    this.#progress = balancers && waitFor([], balancers);
  }

  /**
   * Resolves once no request is in flight, when the drain is canceled, or at the timeout, with a warning about the
   * remaining requests.
   */
  async run(budget: DrainBudget): Promise<void> {
    if (this.#progress) this.#logStart(this.#progress);
    else this.#log('waiting to discover the balancers');
    this.#budget = budget;
    const ended = new Promise((resolve) => this.#over.signal.addEventListener('abort', resolve));
    const step = () => this.#step();
    for (const each of [budget.signal, budget.canceled])
      each?.addEventListener('abort', step, { signal: this.#over.signal });
    this.#step();
    this.#parts.refresh().catch(() => undefined);
    await ended;
    if (!budget.canceled?.aborted) this.#logEnd();
  }

  /** Call this with the full list of balancers whenever it changes. */
  follow(balancers: readonly string[]): void {
    const progress = waitFor(this.#progress ?? [], balancers);
    if (this.#progress) this.#logLeft(this.#progress, balancers);
    else this.#logStart(progress);
    this.#setProgress(progress);
  }

  /** The time since the drain began. */
  get ageMs(): number {
    return Math.round(steadyNow() - this.#startedAt);
  }

  get status(): DrainStatus {
    return {
      askedAt: new Date(this.#startedAt).toISOString(),
      balancers: (this.#progress ?? []).map(({ node, applied, inFlight }) => ({
        node,
        applied,
        ...(inFlight === undefined ? {} : { inFlight }),
      })),
    };
  }

  #setProgress(progress: Progress): void {
    this.#progress = progress;
    this.#parts.onProgress();
    this.#step();
  }

  #step(): void {
    if (this.#budget === undefined || this.#over.signal.aborted) return;
    if (this.#budget.signal.aborted) {
      this.#over.abort();
      return;
    }
    if (this.#budget.canceled?.aborted) {
      this.#endOnceAnswered();
      return;
    }
    if (!this.#progress) return;
    if (isDrained(this.#progress)) {
      void this.#endUnlessOneJoined();
      return;
    }
    for (const question of ['drain', 'idle'] as const) {
      const nodes = dueQuestions(this.#progress)[question];
      if (nodes.length > 0) void this.#ask(question, nodes, this.#budget.deadline);
    }
  }

  /** A `drain` query that a balancer receives after the node has returned would take it out of rotation again. */
  #endOnceAnswered(): void {
    const end = () => this.#over.abort();
    if (this.#progress?.some((each) => each.asked === 'drain')) setTimeout(end, CANCEL_TIMEOUT_MS).unref();
    else end();
  }

  async #endUnlessOneJoined(): Promise<void> {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    const timeout = sleep(REFRESH_TIMEOUT_MS, undefined, { signal: this.#over.signal, ref: false });
    await Promise.race([this.#parts.refresh(), timeout]).catch(() => undefined);
    this.#isRefreshing = false;
    if (this.#progress && isDrained(this.#progress)) this.#over.abort();
    else this.#step();
  }

  async #ask(question: Question, nodes: readonly string[], deadline: number): Promise<void> {
    this.#progress = this.#progress && asked(this.#progress, question, nodes);
    const { signal } = this.#over;
    const unanswered = new Set(nodes);
    const misses = Math.max(...nodes.map((node) => this.#misses.get(node) ?? 0));
    const timeoutMs = Math.min(QUERY_TIMEOUT_MS[question] * 2 ** misses, MAX_QUERY_TIMEOUT_MS);
    try {
      await this.#parts.ask(question, nodes, {
        timeoutMs: Math.max(1, Math.min(timeoutMs, Math.ceil(deadline - steadyNow()))),
        signal,
        onAnswer: (node, answer) => {
          unanswered.delete(node);
          this.#handleAnswer(node, answer);
        },
        onRejection: (balancer, reason) => {
          unanswered.delete(balancer);
          this.#parts.log.warn({ balancer, question, reason }, 'a balancer could not respond; retrying');
        },
      });
      for (const node of unanswered) this.#misses.set(node, (this.#misses.get(node) ?? 0) + 1);
    } catch (error) {
      if (!signal.aborted)
        this.#parts.log.warn({ err: error, question, balancers: nodes }, 'cannot query the balancers');
    }
    // A stopping balancer does not answer. A refresh reveals that it is leaving.
    if (unanswered.size > 0 && !signal.aborted) this.#parts.refresh().catch(() => undefined);
    await sleep(RETRY_MS, undefined, { signal }).catch(() => undefined);
    if (!signal.aborted && this.#progress) this.#setProgress(questionEnded(this.#progress, question, nodes));
  }

  #handleAnswer(balancer: string, answer: Answer): void {
    if (this.#over.signal.aborted || !this.#progress) return;
    if ('applied' in answer && answer.applied)
      this.#log('a balancer has stopped sending new requests', { balancer, ...answer });
    if ('idle' in answer && answer.idle) this.#log('a balancer has no requests in flight', { balancer });
    this.#setProgress(answered(this.#progress, balancer, answer));
  }

  #logStart(progress: Progress): void {
    this.#log('asking the balancers to drain this node', { balancers: progress.map(({ node }) => node) });
  }

  #logLeft(progress: Progress, balancers: readonly string[]): void {
    const left = progress.filter(({ node }) => !balancers.includes(node)).map(({ node }) => node);
    if (left.length > 0) this.#log('no longer waiting for balancers that left', { balancers: left });
  }

  #logEnd(): void {
    const ms = this.ageMs;
    if (!this.#progress) {
      this.#parts.log.warn(
        { ms },
        'the drain timed out before any balancer was discovered; none was notified',
      );
      return;
    }
    if (isDrained(this.#progress)) {
      this.#log('no more requests are in flight');
      return;
    }
    const cut = requestsInFlight(this.#progress);
    this.#parts.log.warn(
      { ms, cut },
      `the drain timed out with requests in flight from ${cut.map(cutText).join(', ')}; any that are unfinished when the app exits will be aborted. Increase ROLLCALL_DRAIN_SECONDS, and set the container's stop timeout 5 s higher (docker stop -t)`,
    );
  }

  #log(message: string, details: object = {}): void {
    this.#parts.log.info({ ms: this.ageMs, ...details }, message);
  }
}

function cutText({ node, inFlight }: { node: string; inFlight: number | 'unknown' }): string {
  return inFlight === 'unknown' ? `${node} (never responded)` : `${node} (${inFlight})`;
}
