import {
  isBackend,
  type Member,
  type Route,
  routesOf,
  type ServiceRoute,
  type View,
} from '@rollcall/membership';

/*
 * If two services request the same route, the earlier one gets it. So a node announces each route with the
 * time at which its service first requested it.
 */

const STARTED_AT = Math.round(performance.timeOrigin);

/**
 * The routes of a node that starts, or of one whose handler was restarted.
 *
 * @param before the routes that the previous handler announced
 */
export function initialRoutes(
  routes: readonly Route[],
  before: readonly ServiceRoute[] = [],
): readonly ServiceRoute[] {
  const known = new Map(before.map(({ route, since }) => [route, since]));
  return routes.map((route) => ({ route, since: known.get(route) ?? STARTED_AT }));
}

/** Gives the routes new timestamps after a drain, because another service may have taken them meanwhile. */
export function renewedRoutes(routes: readonly Route[]): readonly ServiceRoute[] {
  const since = Date.now();
  return routes.map((route) => ({ route, since }));
}

export interface Self {
  readonly name: string;
  readonly service: string;
  /** Whether the node has been drained since it started. */
  readonly wasDrained: boolean;
}

/**
 * Gives each route the earliest timestamp that any node of the service announces, so that it survives a
 * rolling update. Failed nodes are ignored, because another service may now hold their routes. A node that
 * has been drained also ignores draining nodes.
 */
export function withEarliestTimes(
  serviceRoutes: readonly ServiceRoute[],
  self: Self,
  { members }: View,
): readonly ServiceRoute[] {
  const earliest = new Map<Route, number>();
  for (const { route, since } of members.flatMap((member) => routesToCompare(member, self))) {
    earliest.set(route, Math.min(since, earliest.get(route) ?? since));
  }
  return serviceRoutes.map(({ route, since }) => ({
    route,
    since: Math.min(since, earliest.get(route) ?? since),
  }));
}

function routesToCompare(member: Member, { name, service, wasDrained }: Self): readonly ServiceRoute[] {
  if (member.name === name || member.status !== 'alive' || 'refused' in member) return [];
  const { tags } = member;
  if (!isBackend(tags) || tags.service !== service) return [];
  return wasDrained && tags.state === 'draining' ? [] : routesOf(tags);
}
