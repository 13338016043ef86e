import { INTERNAL_ROUTE, type Route, type ServiceRoute } from '@rollcall/membership';
import { mapKey, type RouteMap } from '../haproxy/state.ts';
import type { RegisteredServer } from '../server.ts';
import { currentSettings } from './current-settings.ts';

/** A service without nodes. It keeps its routes, so its requests get 503 instead of reaching another service. */
export interface AwayService {
  readonly service: string;
  readonly backend: string;
  readonly routes: readonly ServiceRoute[];
  /** Its app's port, for calls by name. Earlier versions did not record it. */
  readonly port?: number;
  readonly otherPorts?: readonly number[];
  /** The settings also apply to requests that wait for the service's next node. */
  readonly settings?: string;
}

/** Only the newest entries are kept, so that thousands of short-lived services do not fill HAProxy's map. */
const AWAY_MAX = 1_000;

/**
 * The services without nodes. Pure.
 *
 * @param before the previous result
 * @param had the previous servers, and the routes of their services
 * @param servers the new servers
 */
export function servicesAway(
  before: readonly AwayService[],
  had: { readonly servers: readonly RegisteredServer[]; readonly routeMap: RouteMap },
  servers: readonly RegisteredServer[],
): readonly AwayService[] {
  const present = new Set(servers.map(({ backend }) => backend));
  const gone = new Map<
    string,
    Pick<RegisteredServer, 'service' | 'port' | 'otherPorts'> & {
      routes: Map<Route, number>;
      settings: string | undefined;
    }
  >();
  for (const { backend, service, port, otherPorts, routes } of had.servers) {
    if (present.has(backend)) continue;
    const entry = gone.get(backend) ?? {
      service,
      port,
      ...(otherPorts && { otherPorts }),
      routes: new Map<Route, number>(),
      settings: currentSettings(had.servers, backend),
    };
    gone.set(backend, entry);
    for (const { route, since } of routes) {
      if (!holds(backend, route, had.routeMap)) continue;
      entry.routes.set(route, Math.min(since, entry.routes.get(route) ?? since));
    }
  }
  const staying = before.filter(({ backend }) => !present.has(backend) && !gone.has(backend));
  if (staying.length === before.length && gone.size === 0) return before;
  const added = [...gone].map(([backend, { routes, settings, ...service }]) => ({
    ...service,
    backend,
    routes: [...routes].map(([route, since]) => ({ route, since })),
    ...(settings !== undefined && { settings }),
  }));
  return [...staying, ...added].filter(({ routes }) => routes.length > 0).slice(-AWAY_MAX);
}

/** Removes the routes that another service has taken over. */
export function withoutTaken(away: readonly AwayService[], routeMap: RouteMap): readonly AwayService[] {
  const isKept = (backend: string) => (each: ServiceRoute) => holds(backend, each.route, routeMap);
  if (away.every(({ backend, routes }) => routes.every(isKept(backend)))) return away;
  return away
    .map((each) => ({ ...each, routes: each.routes.filter(isKept(each.backend)) }))
    .filter(({ routes }) => routes.length > 0);
}

function holds(backend: string, route: Route, routeMap: RouteMap): boolean {
  return route === INTERNAL_ROUTE || routeMap.get(mapKey(route)) === backend;
}
