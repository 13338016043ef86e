import { isBackend, type Log, type Member, routesOf, type View } from '@rollcall/membership';
import type { ServiceContent } from '../configuration/service-backends.ts';
import { isBalancerError } from '../errors.ts';
import { internalPortName, neededBy } from '../haproxy/backends-and-ports.ts';
import {
  type HaproxyState,
  type LoadBalancer,
  type RouteMap,
  type Step,
  stateAfter,
  targetOf,
} from '../haproxy/state.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import { type NodeEvent, serverEvents } from '../history/server-events.ts';
import type { Lock } from '../lock.ts';
import { type AwayService, servicesAway, withoutTaken } from '../routes/away-services.ts';
import {
  addressesInMap,
  admittedAddresses,
  NO_MEMBERS,
  updateMemberAddresses,
} from '../routes/member-addresses.ts';
import { namedPorts } from '../routes/named-ports.ts';
import { serversInDeploy } from '../routes/releases.ts';
import { type Routing, routingOf } from '../routes/routing.ts';
import { internalPorts } from '../routes/service-names.ts';
import { backendFor, keyOf, type RegisteredServer } from '../server.ts';
import type { RefusedNode, Self } from '../servers/candidates.ts';
import { type Drains, drainsInForce } from '../servers/drains.ts';
import type { ReachabilityOfNodes } from '../servers/node-connections.ts';
import { hungEntries, isUpBy, onlyReachable, unreadEntries, unresponsive } from '../servers/reachability.ts';
import { registerServers } from '../servers/registered-servers.ts';
import { type DesiredServer, planSteps, unexpectedSteps } from './plan.ts';
import { changedSince, type Scope } from './scope.ts';
import { withSmallestWeights } from './weights.ts';

export interface ReconcilerOptions {
  readonly haproxy: LoadBalancer;
  readonly view: () => View | undefined;
  readonly self: Self;
  /** The ports that calls by name cannot use; undefined if the balancer serves no such calls. */
  readonly reservedPorts?: readonly number[] | undefined;
  readonly nameHolders?: () => NameHolders | undefined;
  readonly failedGraceMs: number;
  /** Held while HAProxy's servers are read and changed. */
  readonly lock: Lock;
  readonly log: Log;
  readonly now: () => number;
  readonly nodes: ReachabilityOfNodes;
  /** The servers and the services without nodes that the previous handler knew. */
  readonly registered: readonly RegisteredServer[];
  readonly away: readonly AwayService[];
  readonly onEvent: (event: NodeEvent) => void;
  /** Maps each backend or port that HAProxy cannot run to the reason. */
  readonly unavailable: () => ReadonlyMap<string, string>;
  readonly inMaintenance: () => ReadonlySet<string>;
}

/** The desired and the current state of HAProxy. */
export interface BalancerState {
  /** The nodes' servers, in the modes that the nodes request. */
  readonly registered: readonly RegisteredServer[];
  readonly rejected: readonly RefusedNode[];
  /** The registered servers, with the unreachable ones taken out of rotation. */
  readonly desired: readonly RegisteredServer[];
  readonly routing: Routing;
  /** Services without nodes. */
  readonly away: readonly AwayService[];
  /** Undefined while HAProxy does not respond. */
  readonly current: HaproxyState | undefined;
  /** Why HAProxy differs from the desired state. */
  readonly problem?: string;
  /** Changes that the runtime API rejected, such as `add s1`. A reload applies them from haproxy.cfg. */
  readonly rejectedSteps?: readonly string[];
}

interface Reading {
  readonly current: HaproxyState;
  /** Whether the state was just read from HAProxy rather than cached. */
  readonly isFresh: boolean;
}

/**
 * Brings HAProxy to the desired servers and routes: reads the current ones, plans the steps, and applies them. It can
 * run at any time.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions;
  #drains: Drains = new Map();
  #memberAddresses = NO_MEMBERS;
  #state: BalancerState;
  /** HAProxy's state as it was read last, with the steps applied since; undefined after a failed step. */
  #known: HaproxyState | undefined;
  /** The desired servers that `#known` matches; undefined while any of them still needs a step. */
  #settled: readonly RegisteredServer[] | undefined;
  /** The instance of each node that HAProxy's server belongs to. */
  readonly #instances: Map<string, string>;
  /** The protocol of each of HAProxy's servers, keyed by `keyOf`. */
  #protocols: Map<string, RegisteredServer['protocol']>;
  #changes = 0;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    const { registered, away } = options;
    this.#instances = new Map(registered.map(({ name, boot }) => [name, boot]));
    this.#protocols = protocolsOf(registered);
    this.#state = this.#stateOf({ registered, rejected: [], away }, undefined, undefined);
  }

  get state(): BalancerState {
    return this.#state;
  }

  /** The number of steps that have been applied. */
  get changes(): number {
    return this.#changes;
  }

  /** The servers and routes that HAProxy starts with. */
  get content(): ServiceContent {
    const { view, self, reservedPorts, nameHolders } = this.#options;
    const { registered, desired, routing, away } = this.#state;
    const members = view()?.members.flatMap(backendOf);
    const sections = (nodes: readonly Backend[]) =>
      new Set([
        ...neededBy(nodes, self.ports),
        ...internalPorts(nodes, reservedPorts),
        ...namedPorts([...away, ...nodes], nameHolders?.()),
      ]);
    return {
      servers: withSmallestWeights(desired),
      routeMap: routing.routeMap,
      needed: sections(registered),
      neededSoon: members && sections(members),
    };
  }

  /** Takes this instance of a node out of rotation from the next reconciliation on, until its tags confirm it. */
  drain(node: string, boot: string): void {
    this.#drains = new Map(this.#drains).set(node, { boot, at: this.#options.now() });
  }

  /**
   * Releases the routes of a removed service, and drops its failed nodes.
   *
   * @returns false, without changing anything, if the service still has running nodes
   */
  forget(service: string): Promise<boolean> {
    return this.#options.lock.run(async () => {
      const { registered, away } = this.#state;
      const statuses = new Map(this.#options.view()?.members.map(({ name, status }) => [name, status]));
      const isThere = ({ name }: RegisteredServer) => ['alive', 'leaving'].includes(statuses.get(name) ?? '');
      if (registered.some((server) => server.service === service && isThere(server))) return false;
      this.#state = {
        ...this.#state,
        registered: registered.filter((server) => server.service !== service),
        away: away.filter((each) => each.service !== service),
      };
      return true;
    });
  }

  /**
   * Runs after earlier reconciliations have finished. Never rejects; a failure is reported in `problem`.
   *
   * @param mayReadLater plans from the cached state, because reading HAProxy is slow with many servers. A
   *   full reconciliation must follow, to evaluate failed nodes and delete servers.
   */
  reconcile({ mayReadLater = false } = {}): Promise<BalancerState> {
    return this.#options.lock.run(async () => {
      const reading = await this.#read(mayReadLater).catch((error: Error) => error);
      if (reading instanceof Error) {
        this.#state = { ...this.#decide(undefined, true), problem: reading.message };
      } else await this.#converge(reading);
      return this.#state;
    });
  }

  async #read(mayReadLater: boolean): Promise<Reading> {
    const { haproxy } = this.#options;
    const known = this.#known;
    if (mayReadLater && known && (await haproxy.currentWorker()) === known.worker) {
      return { current: known, isFresh: false };
    }
    return { current: await haproxy.read(), isFresh: true };
  }

  async #converge({ current, isFresh }: Reading): Promise<void> {
    const { log } = this.#options;
    const state = this.#decide(current, isFresh);
    const { routeMap } = state.routing;
    const possible = this.#possibleServers(state.desired, current);
    // A new worker has loaded its servers' protocols from haproxy.cfg.
    if (this.#known && this.#known.worker !== current.worker) this.#protocols = protocolsOf(possible);
    const weighted = withSmallestWeights(possible);
    const scope = this.#scopeOf(weighted, { current, isFresh });
    const desired = scope.desired.map((server): RegisteredServer & DesiredServer => {
      const isOutdated = current.servers.has(keyOf(server)) && this.#speaksOther(server);
      const isNewInstance = this.#instances.get(server.name) !== server.boot;
      return isNewInstance || isOutdated ? { ...server, isNewInstance, isOutdated } : server;
    });
    const plan = planSteps({ desired, routeMap, current: { ...current, servers: scope.current } });
    // Deleting a server requires a fresh count of its requests in flight.
    const steps = isFresh ? plan : plan.filter((step) => step.do !== 'delete');
    if (isFresh && steps.length > 0 && this.#known) {
      const drift = unexpectedSteps(steps, { desired, routeMap, current: this.#known });
      const cause = current.worker === this.#known.worker ? 'it was changed manually' : 'it was restarted';
      if (drift.length > 0) log.warn({ steps: drift, cause }, "HAProxy's state has drifted; correcting it");
    }
    const { applied, failures } = await this.#apply(steps);
    const after = stateAfter(current, applied);
    this.#known = failures.size === 0 ? after : undefined;
    this.#settled = this.#known && !desired.some(({ isOutdated }) => isOutdated) ? weighted : undefined;
    this.#state = { ...state, current: after, ...problemOf(failures, isFresh) };
    this.#rememberInstances(desired, applied, failures);
    const remaining = new Set(desired.map(({ name }) => name));
    for (const node of scope.earlierNodes) if (!remaining.has(node)) this.#instances.delete(node);
  }

  /** Unless HAProxy was read, only a server that has changed can need a step. */
  #scopeOf(desired: readonly RegisteredServer[], { current, isFresh }: Reading): Scope<RegisteredServer> {
    if (!isFresh && this.#settled) return changedSince(this.#settled, desired, current.servers);
    return { desired, current: current.servers, earlierNodes: [...this.#instances.keys()] };
  }

  /** A new server waits until HAProxy has its backend and its ports for calls by name. */
  #possibleServers(desired: readonly RegisteredServer[], current: HaproxyState): RegisteredServer[] {
    const { reservedPorts, unavailable, nameHolders } = this.#options;
    const missing = [
      ...internalPorts(desired, reservedPorts),
      ...namedPorts(desired, nameHolders?.()),
    ].filter((name) => !current.configured.has(name) && !unavailable().has(name));
    const lacksPort = (server: RegisteredServer) =>
      missing.length > 0 &&
      [internalPortName(server.port), ...namedPorts([server], nameHolders?.())].some((name) =>
        missing.includes(name),
      );
    return desired.filter(
      (server) =>
        current.configured.has(server.backend) && (!lacksPort(server) || current.servers.has(keyOf(server))),
    );
  }

  #speaksOther(server: RegisteredServer): boolean {
    const key = keyOf(server);
    return this.#protocols.has(key) && this.#protocols.get(key) !== server.protocol;
  }

  /** Computes the desired state. */
  #decide(current: HaproxyState | undefined, isFresh: boolean): BalancerState {
    const { view, now, self, failedGraceMs, onEvent, nodes } = this.#options;
    const { registered: previous, routing, away } = this.#state;
    this.#drains = drainsInForce(this.#drains, view(), now());
    this.#memberAddresses = updateMemberAddresses(this.#memberAddresses, view(), now());
    const registration = registerServers({
      previous,
      view: view(),
      isUp: isUpBy(nodes, current),
      isFresh,
      drains: this.#drains,
      now: now(),
      failedGraceMs,
      self,
    });
    for (const event of serverEvents(previous, registration)) onEvent(event);
    const { servers: registered, rejected } = registration;
    const inDeploy = new Set(serversInDeploy(registered));
    // This comes first, because a node that gossip has already reported as failed is no longer followed afterwards.
    const hung = unresponsive(previous, nodes);
    // A blocked app soon fails its health check, but its requests may still have to move.
    const isBlocked = ({ name }: RegisteredServer) => nodes.reportsBlockage(name);
    nodes.follow(
      registered.filter((server) => server.mode === 'ready' || inDeploy.has(server) || isBlocked(server)),
    );
    const had = { servers: previous, routeMap: routing.routeMap };
    return this.#stateOf(
      { registered, rejected, away: servicesAway(away, had, registered) },
      current,
      current?.routeMap ?? routing.routeMap,
      hung,
    );
  }

  #stateOf(
    { registered, rejected, away }: Pick<BalancerState, 'registered' | 'rejected' | 'away'>,
    current: HaproxyState | undefined,
    routeMap: RouteMap | undefined,
    hung: readonly RegisteredServer[] = [],
  ): BalancerState {
    const { nodes, self, unavailable, inMaintenance } = this.#options;
    const desired = onlyReachable(registered, nodes, current, this.#instances);
    const routing = routingOf({
      hung: [...hungEntries(desired, hung, current), ...unreadEntries(desired, nodes)],
      servers: registered,
      away,
      isUp: isUpBy(nodes, current),
      ownPorts: self.ports,
      reservedPorts: this.#options.reservedPorts,
      nameHolders: this.#options.nameHolders?.(),
      routeMap,
      configured: current?.configured,
      unavailable: unavailable(),
      inMaintenance: inMaintenance(),
      memberAddresses: this.#options.view()
        ? admittedAddresses(this.#memberAddresses)
        : addressesInMap(routeMap),
    });
    return {
      registered,
      rejected,
      desired,
      routing,
      away: withoutTaken(away, routing.routeMap),
      current,
    };
  }

  /** Applies the steps. A rejected step does not stop the others. */
  async #apply(steps: readonly Step[]): Promise<{ applied: Step[]; failures: Map<Step, Error> }> {
    const { haproxy, log } = this.#options;
    const applied: Step[] = [];
    const failures = new Map<Step, Error>();
    for (const [index, step] of steps.entries()) {
      try {
        await haproxy.apply(step);
        log.debug({ step }, 'updated HAProxy');
        if (step.do === 'add') this.#protocols.set(keyOf(step.server), step.server.protocol);
        applied.push(step);
      } catch (error) {
        // The server still has a connection. A later reconciliation deletes it.
        if (isBalancerError(error, 'SERVER_BUSY')) continue;
        log.warn({ err: error, step }, 'failed to update HAProxy; retrying');
        failures.set(step, error as Error);
        if (isBalancerError(error, 'STEP_REFUSED')) continue;
        // HAProxy is not responding, so the remaining steps would fail too.
        for (const untried of steps.slice(index + 1)) failures.set(untried, error as Error);
        break;
      }
    }
    this.#changes += applied.length;
    return { applied, failures };
  }

  /** Reports servers that are in rotation now, and remembers the instance of each server. */
  #rememberInstances(
    desired: readonly (RegisteredServer & DesiredServer)[],
    applied: readonly Step[],
    failures: ReadonlyMap<Step, Error>,
  ): void {
    const failed = new Set([...failures.keys()].map(targetOf));
    const putInRotation = new Set(
      applied.filter((step) => step.do === 'add' || step.do === 'ready').map(targetOf),
    );
    for (const server of desired) {
      const { name, boot, mode, isNewInstance } = server;
      const key = keyOf(server);
      if (failed.has(key)) continue;
      if (isNewInstance) this.#instances.set(name, boot);
      if (mode === 'ready' && (isNewInstance || putInRotation.has(key)))
        this.#options.onEvent({ node: name, what: 'applied', cause: server.cause });
    }
  }
}

function protocolsOf(servers: readonly RegisteredServer[]): Map<string, RegisteredServer['protocol']> {
  return new Map(servers.map((server) => [keyOf(server), server.protocol]));
}

type Backend = Pick<RegisteredServer, 'backend' | 'port' | 'routes'>;

function backendOf(member: Member): Backend[] {
  if (member.status !== 'alive' || 'refused' in member || !isBackend(member.tags)) return [];
  const routes = routesOf(member.tags);
  return [{ backend: backendFor(member.tags.service, routes), port: member.tags.port, routes }];
}

function problemOf(
  failures: ReadonlyMap<Step, Error>,
  isFresh: boolean,
): Pick<BalancerState, 'problem' | 'rejectedSteps'> {
  const [first] = failures.values();
  // A step that was planned from the cached state may be rejected only because that state is stale.
  const rejected = [...failures].filter(
    ([step, error]) => isFresh && isInFile(step) && isBalancerError(error, 'STEP_REFUSED'),
  );
  return {
    ...(first && { problem: first.message }),
    ...(rejected.length > 0 && { rejectedSteps: rejected.map(([step]) => describe(step)) }),
  };
}

/** Whether a reload applies this step. */
function isInFile(step: Step): boolean {
  return step.do === 'add' || step.do === 'set-weight' || step.do === 'delete';
}

function describe(step: Step): string {
  if (step.do === 'set-routes') return step.do;
  return `${step.do} ${step.do === 'add' ? step.server.name : step.name}`;
}
