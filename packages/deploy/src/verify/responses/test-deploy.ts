/** Plays seeded traffic through a deploy on a virtual clock, as HAProxy would log it, and has it counted and judged. */
import { createHash } from 'node:crypto';
import { NodeResponseCounter, readLogLine } from '@rollcall/haproxy-handler';
import { type FaultKind, judge, type Verdict } from './verdict.ts';

export interface Visit {
  readonly url: string;
  /** In ms since the first new node entered the rotation. */
  readonly at: number;
  readonly random: () => number;
}

export interface Reply {
  readonly status?: number;
  /** The time until the headers, and from then until the end. */
  readonly waitMs?: number;
  readonly bodyMs?: number;
  /** HAProxy's termination state. */
  readonly end?: string;
}

export interface Clients {
  readonly perSecond: number;
  readonly url: (random: () => number) => string;
  /** They arrive only once the old nodes are out of rotation. */
  readonly isLate?: boolean;
}

export interface Scenario {
  readonly clients: readonly Clients[];
  /** The replies of both releases, unless `new` has its own. The default is a quick 200. */
  readonly both?: (visit: Visit) => Reply | false;
  readonly new?: (visit: Visit) => Reply | false;
  readonly hasOldBalancer?: boolean;
  readonly isRollback?: boolean;
}

const OLD = ['s1', 's2'];
const NEW = ['s3', 's4'];
/** The nodes in rotation during each watch. */
const PHASES = {
  canary: [[...OLD, 's3'], NEW],
  'one batch': [[...OLD, ...NEW], NEW],
  'stop-first': [NEW, NEW],
};
export type Order = keyof typeof PHASES;
export const ORDERS = Object.keys(PHASES) as Order[];

const HISTORY_MS = 40_000;
const WATCH_MS = 5_000;
const CHECK_MS = 500;

/** @returns why the deploy was rolled back, if it was, and how long it was watched */
export function deploy(scenario: Scenario, order: Order, seed: number): { fault?: FaultKind; ms: number } {
  const balancer = new Balancer(scenario, order !== 'stop-first', seeded(`${order} ${seed}`));
  while (balancer.now < 0) balancer.serve(OLD);
  const oldAtStart = balancer.read('old');
  let verdict: Verdict | undefined;
  for (const rotation of PHASES[order]) {
    const endsAt = balancer.now + WATCH_MS;
    while (balancer.now < endsAt || verdict?.isUndecided) {
      balancer.serve(rotation);
      verdict = judge(
        { oldAtStart, old: balancer.read('old'), new: balancer.read('new') },
        balancer.now,
        verdict,
        scenario.isRollback,
      );
      if (verdict.fault) return { fault: verdict.fault.kind, ms: balancer.now };
    }
  }
  return { ms: balancer.now };
}

class Balancer {
  now = -HISTORY_MS;
  readonly #scenario: Scenario;
  readonly #retries404: boolean;
  readonly #random: () => number;
  readonly #counter = new NodeResponseCounter();
  #lines: { readonly at: number; readonly text: string }[] = [];
  #turn = 0;

  constructor(scenario: Scenario, retries404: boolean, random: () => number) {
    this.#scenario = scenario;
    this.#retries404 = retries404;
    this.#random = random;
    this.#counter.follow({
      members: [...OLD, ...NEW].map((name) => ({
        name,
        address: '10.0.0.2',
        status: 'alive',
        tags: { role: 'backend', boot: 'a', service: OLD.includes(name) ? 'old' : 'new' },
      })),
    });
  }

  /** Serves requests until the next check. Clients arrive as a Poisson process. */
  serve(rotation: readonly string[]): void {
    const random = this.#random;
    for (const { perSecond, url, isLate } of this.#scenario.clients) {
      if (isLate && rotation !== NEW) continue;
      const gap = () => (-Math.log(1 - random()) * 1000) / perSecond;
      for (let at = this.now + gap(); at < this.now + CHECK_MS; at += gap()) {
        this.#turn += 1;
        this.#send(
          { url: url(random), at, random },
          rotation[this.#turn % rotation.length] ?? '',
          this.#retries404 && at >= 0,
        );
      }
    }
    this.now += CHECK_MS;
    for (const { at, text } of this.#lines) if (at <= this.now) readLogLine(text, this.#counter);
    this.#lines = this.#lines.filter(({ at }) => at > this.now);
  }

  read(side: 'old' | 'new') {
    const counts = this.#counter.detail([side]);
    const reported = this.#scenario.hasOldBalancer ? counts.map(({ urls: _, ...rest }) => rest) : counts;
    return new Map(reported.map((each) => [each.node, each]));
  }

  #send(visit: Visit, node: string, canRetry: boolean): void {
    const { url, at } = visit;
    const isNew = NEW.includes(node);
    const reply = (isNew && this.#scenario.new?.(visit)) || this.#scenario.both?.(visit) || {};
    const { status = 200, waitMs = 20, bodyMs = 0, end = '----' } = reply;
    const log = (afterMs: number, text: string) => this.#lines.push({ at: at + afterMs, text });
    if (waitMs > 2_000) log(2_000, `delayed ${node} ${url}`);
    if (waitMs > 15_000) log(15_000, `unfinished ${node} ${url}`);
    if (status === 404 && canRetry && url.startsWith('GET')) {
      log(waitMs, `404 ${node} ${url}`);
      this.#send(visit, isNew ? 's1' : 's3', false);
      return;
    }
    const ms = Math.round(waitMs + bodyMs);
    log(ms, `10.0.0.1 ${url}: ${status} from web/${node} after ${ms} ms, 100 bytes, ${end}`);
  }
}

/** A Lehmer generator. The seed is hashed, because neighboring seeds would give related sequences. */
function seeded(seed: string): () => number {
  const modulus = 2 ** 31 - 1;
  let state = 1 + (createHash('sha256').update(seed).digest().readUInt32BE() % (modulus - 1));
  return () => {
    state = (state * 48_271) % modulus;
    return state / modulus;
  };
}
