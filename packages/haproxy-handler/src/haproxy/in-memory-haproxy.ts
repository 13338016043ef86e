import { BalancerError } from '../errors.ts';
import { keyOf } from '../server.ts';
import { type BackendsAndPorts, WEB_ALONE } from './backends-and-ports.ts';
import {
  type CurrentServer,
  type HaproxyState,
  type LoadBalancer,
  type RouteMap,
  type Step,
  stateAfter,
  targetOf,
} from './state.ts';

/** A fake HAProxy for tests that behaves as documented, and can be made to fail. */
export class InMemoryHaproxy implements LoadBalancer {
  /** Keyed by `keyOf`. */
  servers = new Map<string, CurrentServer>();
  configured: BackendsAndPorts = WEB_ALONE;
  routeMap: RouteMap | undefined = new Map();
  readonly oldWorkers: number[] = [];
  readonly applied: Step[] = [];
  worker = 100;
  reloads = 0;
  readings = 0;
  fingerprint: string | undefined;
  /** The number of client streams that have no server yet. */
  waiting = 0;
  isDown = false;
  /** The error of the next step or reload. */
  nextFailure: Error | undefined;
  /** Called before each reload. */
  onReload: () => void | Promise<void> = () => {};
  /** Steps that it always rejects. */
  rejects: (step: Step) => boolean = () => false;

  async read(): Promise<HaproxyState> {
    this.readings += 1;
    return this.#state();
  }

  #state(): HaproxyState {
    this.#failIfDown();
    const { worker, fingerprint, configured, routeMap, oldWorkers, servers } = this;
    return {
      worker,
      fingerprint,
      configured,
      routeMap,
      oldWorkers: [...oldWorkers],
      servers: new Map(servers),
    };
  }

  async currentWorker(): Promise<number | undefined> {
    this.#failIfDown();
    return this.worker;
  }

  async hasMissedHolder(): Promise<boolean> {
    return false;
  }

  async countStreams(): Promise<number> {
    const { servers } = this.#state();
    return [...servers.values()].reduce((sum, { inFlight }) => sum + inFlight, this.waiting);
  }

  async apply(step: Step): Promise<void> {
    this.#failIfDown();
    this.#failOnce();
    const server = this.servers.get(targetOf(step));
    if (this.rejects(step) || !this.#isPossible(step, server)) {
      throw new BalancerError('STEP_REFUSED', `HAProxy refused ${JSON.stringify(step)}`);
    }
    this.applied.push(step);
    if (step.do === 'delete' && server && server.inFlight > 0)
      throw new BalancerError('SERVER_BUSY', `${step.name} is busy`);
    const after = stateAfter(this.#state(), [step]);
    this.servers = new Map(after.servers);
    this.routeMap = after.routeMap;
  }

  #isPossible(step: Step, server: CurrentServer | undefined): boolean {
    if (step.do === 'set-routes') return true;
    if (step.do === 'add') return !server && this.configured.has(step.server.backend);
    return server !== undefined && (step.do !== 'delete' || server.mode === 'maint');
  }

  async reload(): Promise<void> {
    this.#failIfDown();
    this.#failOnce();
    await this.onReload();
    this.worker += 1;
    this.reloads += 1;
  }

  /** Simulates the effect of a manual command, a client or a health check on a server. */
  change(name: string, change: Partial<CurrentServer>): void {
    const server = this.server(name);
    if (!server) throw new Error(`no server ${name}`);
    this.servers.set(keyOf(server), { ...server, ...change });
  }

  /** The server of this name, in whichever backend. */
  server(name: string): CurrentServer | undefined {
    return [...this.servers.values()].find((each) => each.name === name);
  }

  #failIfDown(): void {
    if (this.isDown) throw new BalancerError('HAPROXY_UNREACHABLE', 'HAProxy is down');
  }

  #failOnce(): void {
    const failure = this.nextFailure;
    this.nextFailure = undefined;
    if (failure) throw failure;
  }
}
