import { isIP } from 'node:net';
import { INTERNAL_ROUTE, type Route, tcpPortOf } from './route.ts';

/** Names that mean something in one network only (RFC 6761, 6762, 8375, 9476), and those without a dot. */
const PRIVATE = /^[^.]+$|\.(localhost|local|internal|test|example|invalid|home\.arpa)$/;

/** The host name of a route; undefined where it has none, or an address. */
export function hostOf(route: Route): string | undefined {
  if (route === INTERNAL_ROUTE) return undefined;
  const [host = ''] = route.split('/', 1);
  return host === '' || tcpPortOf(route) !== undefined || isIP(host) !== 0 ? undefined : host;
}

/** Whether a host can have the same name for everyone. */
export function isPublicHost(host: string): boolean {
  return !PRIVATE.test(host);
}
