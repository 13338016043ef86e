import { INTERNAL_ROUTE, portRouteOf, type Route } from '@rollcall/membership';
import type { ParsedSettings } from '@rollcall/service-settings';
import { type BackendsAndPorts, isOwnPort, lostPorts, portName } from '../haproxy/backends-and-ports.ts';
import { mapKey, type RouteMap, WILDCARDS_KEY } from '../haproxy/state.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import { HTTPS_PORT } from '../ports.ts';
import { type RegisteredServer, serviceOf } from '../server.ts';
import { byBackend } from '../servers/by-backend.ts';
import { mayServe } from '../servers/failed-nodes.ts';
import type { IsUp } from '../servers/reachability.ts';
import type { AwayService } from './away-services.ts';
import { currentSettings, parseCached } from './current-settings.ts';
import { distinctServices } from './distinct-services.ts';
import { internalRouting } from './internal-routes.ts';
import { namedPortEntries } from './named-ports.ts';
import { releaseEntry, serversInDeploy } from './releases.ts';
import { nameEntries } from './service-names.ts';
import { settingsEntries } from './settings-entries.ts';

export interface RoutingInput {
  readonly servers: readonly RegisteredServer[];
  /** Services without nodes keep their routes until one with nodes requests them. */
  readonly away: readonly AwayService[];
  readonly isUp: IsUp;
  /** The ports that the balancer itself uses. */
  readonly ownPorts: readonly number[];
  /** The ports that calls by name cannot use; undefined if the balancer serves no such calls. */
  readonly reservedPorts?: readonly number[] | undefined;
  readonly nameHolders?: NameHolders | undefined;
  /** The current routes; undefined when they are not known. */
  readonly routeMap: RouteMap | undefined;
  /** HAProxy's current backends and ports; undefined while it does not respond. */
  readonly configured: BackendsAndPorts | undefined;
  /** Maps each backend or port that HAProxy cannot run to the reason, worded to follow a route. */
  readonly unavailable: ReadonlyMap<string, string>;
  /** The names of the services in maintenance mode. */
  readonly inMaintenance: ReadonlySet<string>;
  /** For `allow-from=cluster`. */
  readonly memberAddresses?: readonly string[];
  /** The entries that mark hung servers. */
  readonly hung?: readonly [string, string][];
}

/** A route that a service requested but was not granted. */
export interface RefusedRoute {
  readonly service: string;
  readonly route: Route;
  /** Worded to follow the route: `belongs to web, which requested it first`. */
  readonly reason: string;
  /** The service that holds the route; absent if it was rejected for another reason. */
  readonly heldBy?: string;
}

export interface Routing {
  /** The entries of HAProxy's map, including the service settings. */
  readonly routeMap: RouteMap;
  /** The routes of each service, both sorted. */
  readonly granted: ReadonlyMap<string, readonly Route[]>;
  readonly rejected: readonly (RefusedRoute & { readonly nodes: readonly string[] })[];
  /** By service. */
  readonly settings: ReadonlyMap<string, ParsedSettings>;
}

/** A backend whose nodes request a route. */
interface Contender {
  readonly backend: string;
  /** Whether it has a node in rotation. A failed node counts unless the balancer also finds it down. */
  isServed: boolean;
  /** Its service has no nodes, so HAProxy need not have a backend for it. */
  readonly isAway?: true;
  /** The highest trust level among its nodes. Only nodes at this level determine `since`. */
  trust: Trust;
  /** When the first of those nodes requested the route, in ms since the epoch. */
  since: number;
  readonly nodes: string[];
}

/** How reliable a node's route timestamps are, most reliable first. */
const TRUST = ['alive', 'failed but up', 'none'] as const;
type Trust = (typeof TRUST)[number];

/**
 * Assigns routes to services. Pure. The earliest request wins, and ties are broken by name. Services with no
 * nodes, or only draining ones, come last.
 *
 * A service's timestamp comes from its live nodes, if it has any. Draining nodes count for the service that
 * holds the route, so that a rolling update does not lose it. Other failed or draining nodes may not know
 * that their service has lost the route. A route is granted only once HAProxy has the service's backend.
 */
export function routingOf(input: RoutingInput): Routing {
  const services = [...input.away, ...distinctServices(input.servers)];
  const granted = new Map(services.map(({ service }): [string, Route[]] => [service, []]));
  const entries: [string, string][] = [];
  const routes = new Map<string, Route[]>();
  const rejected: Routing['rejected'][number][] = [];
  const lost = lostPorts(services);
  for (const [route, contenders] of contendersByRoute(input)) {
    const reject = ({ backend, nodes }: Contender, reason: string, heldBy?: string) =>
      rejected.push({ service: serviceOf(backend), route, reason, ...(heldBy && { heldBy }), nodes });
    const possible = contenders.filter((contender) => {
      const reason = whyImpossible(route, contender, input, lost);
      if (reason !== undefined) reject(contender, reason);
      return reason === undefined;
    });
    const [winner, ...others] = possible
      .filter((contender) => isConfigured(route, contender, input))
      .sort(byPrecedence);
    if (!winner) continue;
    const service = serviceOf(winner.backend);
    entries.push([mapKey(route), winner.backend]);
    granted.get(service)?.push(route);
    const won = routes.get(winner.backend) ?? [];
    won.push(route);
    routes.set(winner.backend, won);
    for (const other of others) if (other.isServed) reject(other, whyLost(winner, other), service);
  }
  const internal = internalRouting(input);
  for (const service of internal.granted) granted.get(service)?.push(INTERNAL_ROUTE);
  rejected.push(...internal.rejected);
  if (input.reservedPorts)
    entries.push(
      ...nameEntries(services),
      ...namedPortEntries([...input.away, ...input.servers], input.nameHolders),
    );
  for (const own of granted.values()) own.sort();
  if (entries.some(([key]) => key.startsWith('*.'))) entries.push([WILDCARDS_KEY, 'wildcards']);
  const settings = settingsByBackend(input);
  const { inMaintenance, memberAddresses = [], hung = [] } = input;
  // Another container may already have the address of a drained node that is unreachable.
  const deploying = serversInDeploy(input.servers).filter(
    (server) => input.isUp(server) !== false || server.mode === 'ready',
  );
  const inDeploy = new Set(deploying.map(({ backend }) => backend));
  const extra = settingsEntries({ settings, routes, inMaintenance, inDeploy, memberAddresses });
  return {
    routeMap: new Map([...entries, ...extra, ...hung, ...deploying.map(releaseEntry)].sort(byKey)),
    granted: new Map([...granted].sort(byKey)),
    rejected: rejected.sort((a, b) => (`${a.service} ${a.route}` < `${b.service} ${b.route}` ? -1 : 1)),
    settings: new Map([...settings].map(([backend, each]) => [serviceOf(backend), each])),
  };
}

function settingsByBackend({ servers, away }: RoutingInput): Map<string, ParsedSettings> {
  const texts = new Map(away.map(({ backend, settings = '' }) => [backend, settings]));
  for (const [backend, own] of byBackend(servers)) texts.set(backend, currentSettings(own, backend) ?? '');
  return new Map([...texts].map(([backend, text]) => [backend, parseCached(text, backend)]));
}

function contendersByRoute({ servers, away, isUp, routeMap }: RoutingInput): Map<Route, Contender[]> {
  const all = new Map<Route, Map<string, Contender>>();
  const contendersFor = (route: Route) => {
    let contenders = all.get(route);
    if (!contenders) {
      contenders = new Map();
      all.set(route, contenders);
    }
    return contenders;
  };
  for (const { backend, routes } of away) {
    for (const { route, since } of routes) {
      contendersFor(route).set(backend, {
        backend,
        since,
        isServed: false,
        isAway: true,
        trust: 'none',
        nodes: [],
      });
    }
  }
  for (const server of servers) {
    const { backend, name, routes } = server;
    const isServed = server.mode === 'ready' && (server.failedSince === undefined || mayServe(server, isUp));
    for (const { route, since } of routes) {
      const trust = trustIn(server, isServed, route, routeMap);
      const contenders = contendersFor(route);
      let contender = contenders.get(backend);
      if (!contender) {
        contender = { backend, isServed, trust, since, nodes: [] };
        contenders.set(backend, contender);
      }
      contender.isServed ||= isServed;
      contender.nodes.push(name);
      if ((TRUST.indexOf(trust) - TRUST.indexOf(contender.trust) || since - contender.since) >= 0) continue;
      contender.trust = trust;
      contender.since = since;
    }
  }
  all.delete(INTERNAL_ROUTE);
  return new Map([...all].map(([route, contenders]) => [route, [...contenders.values()]]));
}

function trustIn(
  { backend, failedSince }: RegisteredServer,
  isServed: boolean,
  route: Route,
  routeMap: RouteMap | undefined,
): Trust {
  if (failedSince === undefined && (isServed || routeMap?.get(mapKey(route)) === backend)) return 'alive';
  return isServed ? 'failed but up' : 'none';
}

function whyImpossible(
  route: Route,
  { backend }: Contender,
  input: RoutingInput,
  lost: ReadonlySet<string>,
): string | undefined {
  const { unavailable, ownPorts } = input;
  const requested = portRouteOf(route);
  if (!requested) return unavailable.get(backend);
  if (isOwnPort(requested, ownPorts)) return 'uses a port that the balancer itself needs';
  if (requested.by === 'tls' && !ownPorts.includes(HTTPS_PORT))
    return 'needs HTTPS, which is disabled on this balancer';
  const name = portName(requested.port, requested.by);
  if (lost.has(name)) {
    const use = requested.by === 'tcp' ? 'for TLS connections to its host' : 'for all connections';
    return `uses a port that another service requested first, ${use}`;
  }
  return unavailable.get(backend) ?? unavailable.get(name);
}

function isConfigured(route: Route, { backend, isAway }: Contender, { configured }: RoutingInput): boolean {
  if (!configured || isAway) return true;
  const requested = portRouteOf(route);
  return configured.has(backend) && (!requested || configured.has(portName(requested.port, requested.by)));
}

function byPrecedence(a: Contender, b: Contender): number {
  return Number(b.isServed) - Number(a.isServed) || a.since - b.since || (a.backend < b.backend ? -1 : 1);
}

function whyLost(winner: Contender, other: Contender): string {
  const holder = serviceOf(winner.backend);
  return `belongs to ${holder}, which requested it ${winner.since === other.since ? 'at the same time' : 'first'}`;
}

function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
