import { once } from 'node:events';
import type { Context, DrainBudget, RunningRole } from '@rollcall/handler';
import type { BackendState } from '@rollcall/membership';
import type { ServiceStatus } from '@rollcall/supervision';
import * as v from 'valibot';
import { AppWatch } from './app-watch.ts';
import { type CheckResult, PASSED, type Probe } from './check.ts';
import { CrashLoopDetector } from './crash-loop.ts';
import { logCheck } from './log-check.ts';
import { NOT_CHECKED, notReadyYet, type Readiness } from './readiness.ts';
import { type BackendStatus, backendStatus, type StateBefore } from './status.ts';
import { staysUp } from './stays-up.ts';
import type { BackendConfig } from './variables.ts';

/** A backend's status without the fields that concern balancers. */
export interface WorkerStatus extends Omit<BackendStatus, 'port' | 'drain'> {
  /** Whether the app has exited in response to a drain. */
  readonly hasEnded: boolean;
  /** Present if a drain was canceled during a job. The app has its stop signal, and starts again once it has exited. */
  readonly restartsAfterJob?: true;
}

const restarting = v.object({ restartsAfterJob: v.literal(true) });

/**
 * A node whose app serves no requests, such as a queue consumer. No balancer is involved: a drain lets the
 * app finish its current work, and completes when the app exits.
 */
export class Worker implements RunningRole {
  readonly #context: Context<BackendConfig>;
  readonly #services: readonly string[];
  readonly #probe: Probe | undefined;
  readonly #crashes: CrashLoopDetector;
  readonly #app: AppWatch;
  /** Whether an s6 service may have exited since the last check. */
  #hasChanged = true;
  #isDraining: boolean;
  #hasEnded = false;
  readonly #closing = new AbortController();
  /** Set from the stop signal until the app starts again, because many workers abort their job at a second signal. */
  #exit: Promise<void> | undefined;
  #restart: Promise<unknown> | undefined;
  /** Aborts at the end of the grace period, which a stop after a drain does not extend. */
  #grace: AbortSignal | undefined;

  /**
   * @param services the app's s6 services
   * @param before the state that a previous handler left since the container started
   * @param probe an additional readiness check
   */
  constructor(
    context: Context<BackendConfig>,
    services: readonly string[],
    before?: StateBefore,
    probe?: Probe,
  ) {
    this.#context = context;
    this.#services = services;
    this.#probe = probe;
    this.#isDraining = before?.state === 'draining';
    this.#crashes = new CrashLoopDetector(services);
    if (!before) context.healthy(NOT_CHECKED);
    this.#app = new AppWatch({
      before: before?.readiness ?? notReadyYet(Date.now()),
      check: (readiness, signal) => this.#check(readiness, signal),
      onCheck: (readiness, before) => this.#checked(readiness, before),
    });
    if (v.is(restarting, context.before?.roleStatus)) this.#exit = this.#finishJob();
  }

  async drain({ signal, canceled }: DrainBudget): Promise<void> {
    if (!this.#isDraining || !this.#grace) this.#grace = signal;
    this.#isDraining = true;
    this.#context.healthy();
    this.#exit ??= this.#finishJob();
    const over = canceled ? AbortSignal.any([this.#grace, canceled]) : this.#grace;
    if (!over.aborted) await Promise.race([this.#exit, once(over, 'abort')]);
  }

  async undrain(): Promise<void> {
    this.#isDraining = false;
    if (this.#hasEnded || !this.#exit) await this.#startAgain();
    else this.#context.log.info('the app starts again after its current job');
  }

  servicesChanged(statuses: readonly ServiceStatus[] = []): void {
    this.#crashes.observe(statuses);
    this.refresh();
  }

  refresh(): void {
    this.#hasChanged = true;
    this.#app.checkNow();
  }

  status(): WorkerStatus {
    const { config } = this.#context;
    const { port: _, ...status } = backendStatus(config, [], this.#state, this.#app.readiness, undefined);
    return {
      ...status,
      hasEnded: this.#hasEnded,
      ...(this.#exit && !this.#isDraining && { restartsAfterJob: true }),
    };
  }

  report() {
    return { service: this.#context.config.service, isReady: this.#app.readiness.ready };
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#app.close();
  }

  /** Sends the stop signal, and waits for the app to exit, even beyond the drain. Never rejects. */
  async #finishJob(): Promise<void> {
    const { services, log, statusChanged } = this.#context;
    const { signal } = this.#closing;
    try {
      await Promise.allSettled([this.#restart]);
      await Promise.all(this.#services.map((name) => services.finish(name, signal)));
      if (signal.aborted) return;
      this.#hasEnded = true;
      if (!this.#isDraining) await this.#startAgain();
    } catch (err) {
      this.#exit = undefined;
      log.error({ err }, 'cannot stop or restart the app');
    }
    statusChanged();
  }

  async #startAgain(): Promise<void> {
    this.#exit = undefined;
    this.#hasEnded = false;
    this.#restart = Promise.all(this.#services.map((name) => this.#context.services.up(name)));
    await this.#restart.finally(() => {
      this.#restart = undefined;
    });
    this.#crashes.reset();
    this.refresh();
  }

  get #state(): BackendState {
    if (this.#isDraining) return 'draining';
    return this.#app.readiness.ready ? 'ready' : 'starting';
  }

  async #check({ ready: isReady }: Readiness, signal: AbortSignal): Promise<CheckResult> {
    // An app that is finishing its last job may no longer pass its health check.
    if (isReady && this.#exit && !this.#hasEnded && this.#grace?.aborted === false) return PASSED;
    const crash = this.#crashes.failure(Date.now());
    if (crash) return crash;
    // Reading an s6 service's status spawns a process, so skip it if nothing has changed.
    const isKnown = isReady && !this.#hasChanged;
    this.#hasChanged = false;
    const result = isKnown ? PASSED : await staysUp(this.#context.services, this.#services, signal);
    return result.passed && this.#probe ? await this.#probe(signal, { isReady }) : result;
  }

  #checked(readiness: Readiness, before: Readiness): void {
    if (this.#isDraining || this.#restart) return;
    const { log, healthy, statusChanged } = this.#context;
    if (readiness.ready !== before.ready || readiness.lastProblem !== before.lastProblem) {
      logCheck(log, readiness, before);
      healthy(readiness.ready ? undefined : `the app is not ready: ${readiness.lastProblem}`);
    }
    statusChanged();
  }
}
