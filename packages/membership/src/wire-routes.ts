import { isMixed, parseRoute, type ServiceRoute } from './route.ts';

/** `SINCE:ROUTE`, where SINCE is ms since the epoch in base 36. */
const ROUTE_SINCE = /^(0|[1-9a-z][0-9a-z]{0,8}):(.+)$/;

/** Formats a service's routes for the wire: `SINCE:ROUTE,SINCE:ROUTE`. */
export function formatServiceRoutes(routes: readonly ServiceRoute[]): string {
  return routes.map(({ route, since }) => `${since.toString(36)}:${route}`).join(',');
}

/** Returns undefined if the text is not valid in this version. */
export function parseServiceRoutes(text: string): readonly ServiceRoute[] | undefined {
  const parts = text.split(',');
  const serviceRoutes = parts.flatMap((part): ServiceRoute[] => {
    const [, since = '', route = ''] = ROUTE_SINCE.exec(part) ?? [];
    return parseRoute(route) === route ? [{ route, since: Number.parseInt(since, 36) }] : [];
  });
  const routes = serviceRoutes.map(({ route }) => route);
  const isValid = new Set(routes).size === parts.length && !isMixed(routes);
  return isValid ? serviceRoutes : undefined;
}
