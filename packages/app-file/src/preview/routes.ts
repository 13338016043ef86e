/** Derives a preview's host names from production's. */
import { isIP } from 'node:net';
import { DEFAULT_SERVICE, type PreviewId, serverName } from '@rollcall/deploy';
import { INTERNAL_ROUTE, parseRoute, type Route, tcpPortOf } from '@rollcall/membership';
import type { App } from '../file/app.ts';
import { EXTENSION } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import { firstPorts } from '../specs/balancers.ts';

/** Maps each HTTP route to the preview's. The main host comes first. */
export function previewRoutes(app: App, id: PreviewId): { routes: Map<Route, Route>; problems: Problem[] } {
  const originals = app.services
    .toSorted((a, b) => Number(a.service !== DEFAULT_SERVICE) - Number(b.service !== DEFAULT_SERVICE))
    .flatMap(({ spec }) => spec.routes ?? [])
    .filter((route) => route !== INTERNAL_ROUTE && tcpPortOf(route) === undefined)
    .map(split)
    .sort((a, b) => a.rank - b.rank);
  const hosts = [...new Set(originals.map(({ host }) => host))];
  const lacksName = hosts.some((host) => host === '' || isIP(host));
  const isLocal = serverName(app.cluster.host) === undefined;
  const localDomain = lacksName && isLocal ? `${id.app.replaceAll('_', '-')}.localhost` : undefined;
  const { domain = localDomain } = app.cluster.preview ?? {};
  const rejected = (reason: string) => ({
    routes: new Map(),
    problems: [{ path: [EXTENSION, 'preview', 'domain'], reason }],
  });
  if (lacksName && !domain)
    return rejected(
      'is missing, and a route has no host name: set it to a domain whose subdomains lead to the server',
    );

  const routes = new Map<Route, Route>();
  for (const { route, wildcard, host, path } of originals) {
    const own = domain ? `${id.name}${distinction(host, hosts)}.${domain}` : `${id.name}.${host}`;
    const derived = parseRoute(`${wildcard}${own}${path}`);
    const isCovered = !domain && originals.some((each) => each.wildcard && own.endsWith(`.${each.host}`));
    if (isCovered) return rejected(`is missing, and production's wildcard already serves ${own}`);
    if (!derived || hosts.includes(own)) {
      const why = derived ? 'belongs to production' : 'is too long';
      return rejected(`or the preview's name has to change, because the host name ${own} ${why}`);
    }
    routes.set(route, derived);
  }
  return { routes, problems: [] };
}

/** The origin of the main host; empty if there is none. */
export function previewUrl(app: App, id: PreviewId): string {
  const [main] = previewRoutes(app, id).routes.values();
  if (main === undefined) return '';
  const { http, https } = firstPorts(app, []);
  return new URL(`${https ? 'https' : 'http'}://${split(main).host}:${https ?? http}`).origin;
}

function split(route: Route) {
  const [, wildcard = '', host = '', path = ''] = /^(\*\.)?([^/]*)(.*)$/.exec(route) ?? [];
  return { route, wildcard, host, path, rank: wildcard ? Number.MAX_SAFE_INTEGER : host.split('.').length };
}

/** All hosts stay directly below the domain, so that one wildcard certificate can cover them. */
function distinction(host: string, [main, ...others]: readonly string[]): string {
  if (host === main) return '';
  const firstLabel = (name: string) => name.split('.')[0];
  const isAmbiguous = others.some((other) => other !== host && firstLabel(other) === firstLabel(host));
  return `-${isAmbiguous ? host.replaceAll('.', '-') : firstLabel(host)}`;
}
