import { domainToASCII } from 'node:url';

/**
 * A route to a service, in canonical form:
 * - `shop.example.com/api`: requests to this host whose path is `/api` or below it
 * - `shop.example.com`: all requests to this host
 * - `*.example.com`, optionally with a path: a wildcard for subdomains that have no route of their own
 * - `/api`: these paths on any host that has no route for them; `/` matches everything
 * - `tcp:5432`: connections to this port
 * - `tls:db.example.com:5432`: TLS connections with this server name (SNI), terminated by the balancer
 * - `sni:db.example.com:5432`: the same, but with TLS passed through to the app
 * - `@internal`: no external traffic; other containers call the service by its name
 *
 * Nodes announce this form. Earlier versions reject a member that uses any other, so user input is
 * normalized. A host with an underscore cannot be normalized and is rejected.
 */
export type Route = string;

/**
 * A route and the time when the service acquired it, in ms since the epoch. If several services have the same
 * route, the earliest wins.
 */
export interface ServiceRoute {
  readonly route: Route;
  readonly since: number;
}

export const DEFAULT_ROUTE: Route = '/';

/**
 * The only route of a service that is not public. Earlier versions cannot parse it, so their nodes do not start with it
 * and their balancers reject a node that announces it.
 */
export const INTERNAL_ROUTE: Route = '@internal';

const HOST = /^(?=.{1,253}$)[a-z0-9](?:[a-z0-9-]{0,62})(?:\.[a-z0-9](?:[a-z0-9-]{0,62}))*$/;
// Excludes characters that are special in an HAProxy map, an HAProxy command or a list of routes.
const PATH = /^(?:\/[A-Za-z0-9._~%+:=&@-]+)*\/?$/;
const PORT = /^(?:(tcp)|(tls|sni):([a-z0-9.-]+)):([1-9][0-9]{0,4})$/;
const WILDCARD = '*.';
/**
 * These ports are stripped from a route: browsers omit them, and a balancer serves a host on all of its
 * ports.
 */
const DEFAULT_PORTS = ['80', '443'];

/**
 * A route on a balancer port. It matches either every connection or TLS connections with a given server name.
 */
export type PortRoute = { readonly port: number } & (
  | { readonly by: 'tcp' }
  | { readonly by: 'tls' | 'sni'; readonly host: string }
);

/** Returns undefined for an HTTP route. */
export function portRouteOf(route: Route): PortRoute | undefined {
  const [, , by, host = '', digits] = PORT.exec(route) ?? [];
  const port = Number(digits);
  if (!(port <= 65_535)) return undefined;
  return by === undefined ? { by: 'tcp', port } : { by: by as 'tls' | 'sni', host, port };
}

/** Returns the port of a `tcp:`, `tls:` or `sni:` route, or undefined for an HTTP route. */
export function tcpPortOf(route: Route): number | undefined {
  return portRouteOf(route)?.port;
}

/** Whether nodes of earlier versions support this kind of route. */
export function isKnownBefore(route: Route): boolean {
  return !route.startsWith(WILDCARD) && (portRouteOf(route)?.by ?? 'tcp') === 'tcp';
}

/**
 * Parses and normalizes a route, such as `http://Shop.Example.com:80/` or `münchen.example`. Returns
 * undefined if it is invalid; `routesProblem` explains why.
 */
export function parseRoute(text: string): Route | undefined {
  const read = readRoute(text);
  return 'route' in read ? read.route : undefined;
}

/**
 * Parses a comma-separated list of routes and removes duplicates. Returns undefined if a route is invalid, if
 * `@internal` is combined with others, or if HTTP and TCP routes are mixed, since an app's port has one
 * protocol.
 */
export function parseRoutes(text: string): readonly Route[] | undefined {
  const routes = text.split(',').map(parseRoute);
  const known = routes.filter((route) => route !== undefined);
  if (known.length < routes.length || isMixed(known)) return undefined;
  return [...new Set(known)];
}

/** Returns why `parseRoutes` rejects the text, if it does. In messages, it follows "is not allowed: ". */
export function routesProblem(text: string): string | undefined {
  const given = text.split(',');
  for (const each of given) {
    const read = readRoute(each);
    if ('rejected' in read) {
      return given.length === 1 ? read.rejected : `in ${JSON.stringify(each.trim())}, ${read.rejected}`;
    }
  }
  if (parseRoutes(text)) return undefined;
  if (given.map(parseRoute).includes(INTERNAL_ROUTE))
    return `${INTERNAL_ROUTE} cannot be combined with other routes; public services can be called by name, too`;
  return 'a service cannot have both HTTP and TCP routes, because its port speaks only one protocol';
}

export function isMixed(routes: readonly Route[]): boolean {
  if (routes.includes(INTERNAL_ROUTE)) return routes.some((route) => route !== INTERNAL_ROUTE);
  const tcp = routes.filter((route) => tcpPortOf(route) !== undefined).length;
  return tcp > 0 && tcp < routes.length;
}

type Read = { readonly route: Route } | { readonly rejected: string };

function readRoute(text: string): Read {
  const given = text.trim();
  if (given === '') return { rejected: 'it is empty; use `/` to match all requests' };
  if (given === INTERNAL_ROUTE) return { route: given };
  if (/^(tcp|tls|sni):/i.test(given)) return readPortRoute(given);
  const [, scheme, site = '', path = '', more] =
    /^(?:([a-z][a-z0-9+.-]*):\/\/)?([^/?#]*)([^?#]*)(.*)$/is.exec(given) ?? [];
  if (scheme !== undefined && !/^https?$/i.test(scheme)) {
    return { rejected: `a route cannot start with ${scheme}://; write HOST, HOST/PATH, /PATH or tcp:PORT` };
  }
  if (more)
    return { rejected: `a route cannot have anything after its path; remove ${JSON.stringify(more)}` };
  const host = readHost(site);
  if ('rejected' in host) return host;
  if (scheme !== undefined && host.route === '') return { rejected: `there is no host after ${scheme}://` };
  // Percent-encode non-ASCII characters, as browsers do.
  const sent = path.replace(/[^\p{ASCII}\p{Cs}]+/gu, encodeURIComponent);
  if (!PATH.test(sent) || sent.split('/').some((part) => part === '.' || part === '..')) {
    return {
      rejected:
        'a path may only contain letters, digits and ._~%+:=&@- between single slashes, and no . or .. segment',
    };
  }
  return { route: `${host.route}${sent.replace(/\/$/, '')}` || DEFAULT_ROUTE };
}

function readPortRoute(given: string): Read {
  const by = given.slice(0, 3).toLowerCase();
  if (by === 'tcp') {
    const route = given.toLowerCase();
    if (tcpPortOf(route) !== undefined) return { route };
    return { rejected: 'a TCP route must be tcp:PORT, with a port from 1 to 65535' };
  }
  const [, name = '', port = ''] = /^...:([^:/]+):(\d+)$/.exec(given) ?? [];
  const host = readHost(name);
  if (name !== '' && 'rejected' in host) return host;
  if (name.startsWith(WILDCARD)) return { rejected: 'a TLS route cannot use a wildcard; list each host' };
  const route = 'route' in host ? `${by}:${host.route}:${port}` : '';
  if (tcpPortOf(route) !== undefined) return { route };
  return { rejected: `a TLS route must be ${by}:HOST:PORT, with a port from 1 to 65535` };
}

/** Parses the host of a route, which may be a wildcard. An empty host matches any host. */
function readHost(site: string): Read {
  if (site === '') return { route: '' };
  const [, name = '', port] = /^(.*?)(?::(\d+))?$/s.exec(site) ?? [];
  if (port !== undefined && !DEFAULT_PORTS.includes(port)) {
    return { rejected: `a host is served on every port of the balancer; remove ":${port}"` };
  }
  const below = name.startsWith(WILDCARD) ? WILDCARD : '';
  if (name.slice(below.length).includes('*')) {
    return { rejected: 'a wildcard can only replace the first label of a host, as in *.example.com' };
  }
  if (name.includes('_')) {
    return { rejected: 'a host name cannot contain an underscore (RFC 1123); use "-" instead' };
  }
  const rest = name.slice(below.length);
  const host = (/^\p{ASCII}*$/u.test(rest) ? rest.toLowerCase() : domainToASCII(rest)).replace(/\.$/, '');
  if (HOST.test(host)) return { route: `${below}${host}` };
  return {
    rejected:
      'a host may only contain letters, digits and "-" between single dots; a path must start with "/"',
  };
}
