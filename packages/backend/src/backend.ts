import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackendAnnouncement, Context, DrainBudget, RunningRole } from '@rollcall/handler';
import { type BackendState, type ServiceRoute, tcpPortOf, type View } from '@rollcall/membership';
import type { ServiceStatus } from '@rollcall/supervision';
import { announcedSettings } from './announced-settings.ts';
import { AppWatch } from './app-watch.ts';
import { askBalancers, liveBalancers } from './balancers.ts';
import { BlockageWatch } from './blockage-watch.ts';
import { appCheck, checkBoot, checkNode, type Probe } from './check.ts';
import { CrashLoopDetector } from './crash-loop.ts';
import { Drain } from './drain.ts';
import { logCheck } from './log-check.ts';
import { NOT_CHECKED, notReadyYet, type Readiness } from './readiness.ts';
import { initialRoutes, renewedRoutes, withEarliestTimes } from './service-routes.ts';
import { type BackendStatus, backendStatus, type StateBefore } from './status.ts';
import { unreadConnections } from './unread-connections.ts';
import type { BackendConfig } from './variables.ts';

/** A refresh normally takes a few ms, but blocks while the Serf agent is down. */
const REFRESH_TIMEOUT_MS = 2_000;
/** A balancer that receives the drain query but never sees the state `draining` keeps the node out of rotation for 10 s. */
const MIN_DRAIN_MS = 500;

export function announcement(
  { service, port, otherPorts, weight, check, settings, protocol, release }: BackendConfig,
  state: BackendState,
  claims: readonly ServiceRoute[],
): BackendAnnouncement {
  return {
    service,
    port,
    state,
    weight,
    check,
    claims,
    ...(otherPorts && { otherPorts }),
    ...announcedSettings(settings),
    ...(protocol !== 'http' && { protocol }),
    ...(release !== undefined && { release }),
  };
}

/** Only an HTTP server is expected to read from every connection at once. */
function watchForBlockage({ config, heartbeats }: Context<BackendConfig>): BlockageWatch | undefined {
  if (!heartbeats || config.routes.some((route) => tcpPortOf(route) !== undefined)) return undefined;
  return new BlockageWatch({
    check: config.check.by,
    heartbeats,
    unread: () => unreadConnections(config.port),
  });
}

/** Announces the node when its app is ready, and has the balancers drain it before it stops. */
export class Backend implements RunningRole {
  readonly #context: Context<BackendConfig>;
  readonly #crashes: CrashLoopDetector;
  readonly #app: AppWatch;
  /** Undefined until they are known. A node that was never announced has none to wait for. */
  #balancers: readonly string[] | undefined;
  #routes: readonly ServiceRoute[];
  #view: View | undefined;
  /** The last announcement, as JSON. */
  #announced: string | undefined;
  /** The state last sent to the balancers; undefined after a handler restart. A new node begins out of rotation. */
  #sentState: BackendState | undefined;
  /** The node was announced before any balancer was known. */
  #isUnsent = false;
  #isDraining: boolean;
  /** Whether the node has been drained and then undrained. */
  #wasDrained = false;
  #drain: Drain | undefined;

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
    this.#balancers = before ? undefined : [];
    this.#isDraining = before?.state === 'draining';
    this.#sentState = before ? undefined : 'starting';
    const { config } = context;
    const { port, routes } = config;
    const blockage = watchForBlockage(context);
    const check = { ...appCheck(config), ...(blockage && { onReaction: () => blockage.clear() }) };
    const { address } = context.node;
    this.#routes = initialRoutes(routes, before?.routes);
    this.#crashes = new CrashLoopDetector(services);
    if (!before) context.healthy(NOT_CHECKED);
    let { bootCheck } = config;
    this.#app = new AppWatch({
      before: before?.readiness ?? notReadyYet(Date.now()),
      check: async ({ ready: isReady }, signal) => {
        blockage?.checkBegan();
        const app = { check, port, address, isReady };
        const own = this.#crashes.failure(Date.now()) ?? (await checkNode(app, signal));
        const result = own.passed ? await checkBoot(bootCheck, app, signal) : own;
        if (result.passed) bootCheck = undefined;
        return result.passed && probe ? await probe(signal, { isReady }) : result;
      },
      isWatched: () => check.by === 'http' && blockage?.isActive === true,
      onCheck: (readiness, before) => this.#appChecked(readiness, before),
    });
  }

  viewChanged(view: View): void {
    const balancers = liveBalancers(this.#balancers, view, this.#context.node.name);
    this.#view = view;
    this.#routes = this.#withEarliestTimes(this.#routes);
    if (balancers) {
      this.#balancers = balancers;
      this.#drain?.follow(balancers);
      if (this.#isUnsent) void this.#sendToBalancers();
    }
    if (this.#announced !== undefined) void this.#announce();
  }

  async drain(budget: DrainBudget): Promise<void> {
    const { queries, node, log, cluster, statusChanged } = this.#context;
    // While the node joins, a balancer may know it already.
    const mayBeKnown = this.#state === 'ready';
    this.#isDraining = true;
    // There is no need to wait, because the drain also queries the balancers directly.
    void this.#announce();
    this.#drain = new Drain(this.#balancers, {
      ask: askBalancers(queries, node),
      refresh: async () => {
        if (this.#view) await cluster.refresh();
        else if (mayBeKnown) await once(cluster, 'view');
      },
      log,
      onProgress: statusChanged,
    });
    await this.#drain.run(budget);
  }

  async undrain(): Promise<void> {
    const drain = this.#drain;
    if (drain && drain.ageMs < MIN_DRAIN_MS) await pause(MIN_DRAIN_MS - drain.ageMs);
    // Another service may have taken the routes, so their timestamps must come from the current members.
    await Promise.race([
      this.#context.cluster.refresh(),
      pause(REFRESH_TIMEOUT_MS, undefined, { ref: false }),
    ]);
    // Another drain began during the refresh, because the node is stopping.
    if (this.#drain !== drain) return;
    this.#isDraining = false;
    this.#drain = undefined;
    this.#wasDrained = true;
    this.#routes = this.#withEarliestTimes(renewedRoutes(this.#context.config.routes));
    await this.#announce();
  }

  servicesChanged(statuses: readonly ServiceStatus[] = []): void {
    this.#crashes.observe(statuses);
    this.#app.checkNow();
  }

  refresh(): void {
    this.#app.checkNow();
  }

  status(): BackendStatus {
    const { config } = this.#context;
    return backendStatus(config, this.#routes, this.#state, this.#app.readiness, this.#drain?.status);
  }

  async close(): Promise<void> {
    await this.#app.close();
  }

  get #state(): BackendState {
    if (this.#isDraining) return 'draining';
    return this.#app.readiness.ready ? 'ready' : 'starting';
  }

  #withEarliestTimes(routes: readonly ServiceRoute[]): readonly ServiceRoute[] {
    if (!this.#view) return routes;
    const { config, node } = this.#context;
    const self = { name: node.name, service: config.service, wasDrained: this.#wasDrained };
    return withEarliestTimes(routes, self, this.#view);
  }

  #appChecked(readiness: Readiness, before: Readiness): void {
    // Announce before logging, because clients may be waiting for this node.
    void this.#announce();
    if (readiness.ready !== before.ready || readiness.lastProblem !== before.lastProblem) {
      logCheck(this.#context.log, readiness, before, { port: this.#context.config.port });
      this.#context.healthy(readiness.ready ? undefined : `the app is not ready: ${readiness.lastProblem}`);
    }
  }

  /**
   * Announces the node if anything has changed. A new state goes to the balancers directly: gossip would take up to 200
   * ms.
   */
  async #announce(): Promise<void> {
    const { announce, config, log, statusChanged } = this.#context;
    const state = this.#state;
    const next = announcement(config, state, this.#routes);
    const text = JSON.stringify(next);
    if (text === this.#announced) return;
    this.#announced = text;
    const announcing = announce(next);
    if (state !== this.#sentState) {
      this.#sentState = state;
      void this.#sendToBalancers();
    }
    statusChanged();
    try {
      await announcing;
    } catch (error) {
      log.debug({ err: error, state }, 'cannot announce the state yet');
    }
  }

  async #sendToBalancers(): Promise<void> {
    const balancers = this.#balancers ?? [];
    this.#isUnsent = balancers.length === 0;
    if (!this.#isUnsent) await this.#context.cluster.spread(balancers);
  }
}
