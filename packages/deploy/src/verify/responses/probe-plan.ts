/** The requests with which a node is probed, as its balancer would pass them on from a client. */
import { INTERNAL_ROUTE, tcpPortOf } from '@rollcall/membership';
import { parseSettings, upstreamRequest } from '@rollcall/service-settings';
import type { Environment } from '../../model/container.ts';
import { DEFAULT_SERVICE, NO_PORT, routesVariable } from '../../model/service-variables.ts';

/** A service may have thousands of routes, which mostly lead to the same pages. */
const ROUTES_MAX = 3;

/** The Host header and the path that an app gets. */
export interface ProbeRequest {
  readonly host: string;
  readonly path: string;
}

/**
 * The URLs of a node's first routes. There are none for a worker or a TCP service.
 *
 * @param env the variables of the node's container
 */
export function probedUrls(env: Environment, max = ROUTES_MAX): URL[] {
  if (env['ROLLCALL_PORT'] === NO_PORT) return [];
  const routes = routesVariable.parse(env[routesVariable.name] ?? '') ?? routesVariable.fallback;
  if (routes.includes(INTERNAL_ROUTE)) {
    const url = `http://${env['ROLLCALL_SERVICE'] ?? DEFAULT_SERVICE}/`;
    return URL.canParse(url) ? [new URL(url)] : [];
  }
  const anyHost = env['ROLLCALL_CHECK_HOST']?.trim() || 'localhost';
  return routes
    .filter((route) => tcpPortOf(route) === undefined)
    .map((route) => `http://${route.startsWith('/') ? anyHost : ''}${route.replace(/^\*/, 'www')}`)
    .filter((url) => URL.canParse(url))
    .slice(0, max)
    .map((url) => new URL(url));
}

/** Applies the settings that change what an app is asked for: `host` and `path-prefix`. */
export function probeRequest(url: URL, env: Environment): ProbeRequest {
  const { host, path } = upstreamRequest(parseSettings(env['ROLLCALL_SET'] ?? '').values, url);
  return { host, path: `${path}${url.search}` };
}
