import type { Environment, FoundContainer } from '../../model/container.ts';
import type { CliErrorCode } from '../../model/errors.ts';
import type { DeployContext } from '../../state/context.ts';
import { all } from '../../support/async.ts';
import { msg, suggest, type Text } from '../../support/message.ts';
import { notReadyAdvice } from './advice.ts';
import type { NotReady } from './not-ready.ts';

/** A balancer's status is up to 2 s old, and a service that has the routes may just be leaving. */
const REJECTED_TIMEOUT_MS = 6_000;
/** On a busy machine, checks of a healthy node may fail for a while. */
const UNREACHABLE_TIMEOUT_MS = 15_000;

/** The reason to stop waiting for nodes. */
export interface Exceeded {
  readonly code: Extract<CliErrorCode, 'NOT_READY' | 'ROUTE_REFUSED'>;
  readonly message: string;
  /** The affected nodes. */
  readonly nodes: readonly NotReady[];
  readonly advice: readonly Text[];
}

/** The longest time that any of these containers may take to become ready. */
export async function readyTimeoutFor(
  containers: readonly Pick<FoundContainer, 'spec' | 'imageId'>[],
  { engine, readyTimeoutMs, hasDefaultTimeout }: DeployContext,
): Promise<number> {
  if (!hasDefaultTimeout || containers.length === 0) return readyTimeoutMs;
  const distinct = new Map(containers.map((each) => [`${each.spec?.service} ${each.imageId}`, each]));
  const timeouts = await all([...distinct.values()], async ({ spec, imageId }) => {
    const { readyTimeout, healthcheck } = spec?.extras ?? {};
    if (readyTimeout) return readyTimeout * 1000;
    const startPeriodMs =
      healthcheck?.startPeriodMs ||
      ((await engine.finishedImage(imageId))?.config.Healthcheck?.StartPeriod ?? 0) / 1e6;
    return readyTimeoutMs + startPeriodMs;
  });
  return Math.max(...timeouts);
}

/** Measures how long something has been true without a break. */
export class Streak {
  readonly #now: () => number;
  #since: number | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  ms(isTrue: boolean): number {
    if (!isTrue) this.#since = undefined;
    else this.#since ??= this.#now();
    return this.#since === undefined ? 0 : this.#now() - this.#since;
  }
}

/** Decides when to stop waiting for nodes. */
export class WaitTimeouts {
  readonly #readyTimeoutMs: number;
  readonly #forMs: number;
  readonly #total: Streak;
  readonly #rejected: Streak;
  readonly #unreached: Streak;
  readonly #lost: Streak;

  /**
   * @param readyTimeoutMs how long they may take to become ready
   * @param forMs how long they then have to stay ready
   */
  constructor(readyTimeoutMs: number, forMs: number, now: () => number) {
    this.#readyTimeoutMs = readyTimeoutMs;
    this.#forMs = forMs;
    this.#total = new Streak(now);
    this.#rejected = new Streak(now);
    this.#unreached = new Streak(now);
    this.#lost = new Streak(now);
    this.#total.ms(true);
  }

  /**
   * Call this at every check.
   *
   * @param lost the nodes that were ready earlier and had to stay ready
   * @param env the variables of the first node that is not ready
   */
  exceeded(
    notReady: readonly NotReady[],
    lost: readonly NotReady[],
    env?: Environment,
  ): Exceeded | undefined {
    const rejected = notReady.filter(({ isRejected }) => isRejected);
    const unreached = notReady.filter(({ isUnreachable }) => isUnreachable);
    const rejectedMs = this.#rejected.ms(rejected.length > 0);
    const unreachedMs = this.#unreached.ms(unreached.length > 0);
    const lostMs = this.#lost.ms(lost.length > 0);
    if (rejectedMs >= REJECTED_TIMEOUT_MS) {
      const advice = msg`Choose other routes with --route, or remove them from the other service. ${suggest('ps --json')} lists all routes.`;
      const message = `the routes of ${nodeList(rejected)} were rejected`;
      return { code: 'ROUTE_REFUSED', message, nodes: rejected, advice: [advice] };
    }
    if (unreachedMs >= UNREACHABLE_TIMEOUT_MS) {
      const advice =
        'Its own check passes, so the app probably listens on localhost only (127.0.0.1). It must listen on all ' +
        'addresses (0.0.0.0 or ::).';
      const message = `the balancers cannot reach the app in ${nodeList(unreached)}`;
      return { code: 'NOT_READY', message, nodes: unreached, advice: [advice] };
    }
    if (lostMs >= UNREACHABLE_TIMEOUT_MS) {
      const message = `${nodeList(lost)} did not stay ready`;
      return { code: 'NOT_READY', message, nodes: lost, advice: [] };
    }
    // Flapping nodes get the ready timeout plus the watch time.
    const timeoutMs = this.#readyTimeoutMs + (lost.length > 0 ? this.#forMs : 0);
    if (notReady.length === 0 || this.#total.ms(true) < timeoutMs) return undefined;
    const message = `${nodeList(notReady)} did not become ready within ${timeoutMs / 1000} s`;
    const advice = notReadyAdvice(
      notReady.map(({ why }) => why),
      this.#readyTimeoutMs,
      env,
    );
    return { code: 'NOT_READY', message, nodes: notReady, advice };
  }
}

function nodeList(nodes: readonly NotReady[]): string {
  return nodes.map(({ node }) => node).join(', ');
}
