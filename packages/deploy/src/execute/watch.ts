import type { FoundContainer } from '../model/container.ts';
import type { DeployContext } from '../state/context.ts';
import { within } from '../support/async.ts';
import { HealthWatch } from '../verify/readiness/health-watch.ts';
import { ReadyTimes } from '../verify/readiness/ready-times.ts';
import { createWatches, untilReady, type Verification } from '../verify/readiness/wait.ts';
import { ResponseWatch } from '../verify/responses/watch.ts';

/** Most drains are over sooner, and then cost no check. */
const CHECK_MS = 500;

type Wait = Pick<Verification, 'forMs' | 'completing' | 'retiring' | 'keepsProgress'>;

/** Keeps all new nodes of a step under watch, from their first `verify` until the step is over. */
export class Watch {
  readonly verified: string[] = [];
  readonly #context: DeployContext;
  readonly #checks: Omit<Verification, keyof Wait | 'others'>;

  /** @param old the nodes that are about to be replaced */
  static async start(old: readonly FoundContainer[], context: DeployContext): Promise<Watch> {
    const [responses, health] = await Promise.all([
      // With `--watch 0`, a new node only has to become ready.
      context.watchMs > 0 && old.length > 0 ? ResponseWatch.start(old, context) : undefined,
      HealthWatch.start(old, context),
    ]);
    return new Watch(context, { responses, health });
  }

  private constructor(context: DeployContext, checks: Pick<Verification, 'responses' | 'health'>) {
    this.#context = context;
    this.#checks = { ...createWatches(context), ...checks, times: new ReadyTimes(context.clock.now) };
  }

  get responses(): ResponseWatch | undefined {
    return this.#checks.responses;
  }

  /** @throws CliError as `untilReady`, also for a node of an earlier call */
  async verify(nodes: readonly string[], wait: Wait): Promise<void> {
    await untilReady(nodes, this.#context, { ...this.#checks, ...wait, others: this.verified });
    this.verified.push(...nodes);
  }

  /** Keeps checking the new nodes during a wait. A fault aborts the wait's signal, and is thrown at once. */
  async during<T>(wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, signal } = this.#context;
    const fault = new AbortController();
    const waiting = wait(AbortSignal.any([signal, fault.signal]));
    const settled = Promise.allSettled([waiting]);
    try {
      while (this.verified.length > 0 && !(await within(clock, CHECK_MS, settled)))
        await this.verify([], { forMs: 0, keepsProgress: true });
    } catch (error) {
      fault.abort(error);
      throw error;
    }
    return await waiting;
  }
}
