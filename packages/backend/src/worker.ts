import type { Context, DrainBudget, RunningRole } from '@rollcall/handler';
import type { BackendState } from '@rollcall/membership';
import type { ServiceStatus } from '@rollcall/supervision';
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
}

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
  }

  async drain({ signal }: DrainBudget): Promise<void> {
    this.#isDraining = true;
    this.#context.healthy();
    await Promise.all(this.#services.map((name) => this.#context.services.finish(name, signal)));
    this.#hasEnded = !signal.aborted;
  }

  async undrain(): Promise<void> {
    await Promise.all(this.#services.map((name) => this.#context.services.up(name)));
    this.#isDraining = false;
    this.#hasEnded = false;
    this.#crashes.reset();
    this.refresh();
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
    return { ...status, hasEnded: this.#hasEnded };
  }

  async close(): Promise<void> {
    await this.#app.close();
  }

  get #state(): BackendState {
    if (this.#isDraining) return 'draining';
    return this.#app.readiness.ready ? 'ready' : 'starting';
  }

  async #check({ ready: isReady }: Readiness, signal: AbortSignal): Promise<CheckResult> {
    const crash = this.#crashes.failure(Date.now());
    if (crash) return crash;
    // Reading an s6 service's status spawns a process, so skip it if nothing has changed.
    const isKnown = isReady && !this.#hasChanged;
    this.#hasChanged = false;
    const result = isKnown ? PASSED : await staysUp(this.#context.services, this.#services, signal);
    return result.passed && this.#probe ? await this.#probe(signal, { isReady }) : result;
  }

  #checked(readiness: Readiness, before: Readiness): void {
    if (this.#isDraining) return;
    const { log, healthy, statusChanged } = this.#context;
    if (readiness.ready !== before.ready || readiness.lastProblem !== before.lastProblem) {
      logCheck(log, readiness, before);
      healthy(readiness.ready ? undefined : `the app is not ready: ${readiness.lastProblem}`);
    }
    statusChanged();
  }
}
