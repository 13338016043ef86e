import { isIP } from 'node:net';
import { INTERNAL_ROUTE, type Route, tcpPortOf } from './route.ts';

/** Special-use domains (RFC 6761, 6762, 8375, 9476) and single-label names. */
const PRIVATE = /^[^.]+$|\.(localhost|local|internal|test|example|invalid|alt|home\.arpa)$/;

/** Returns the host name of an HTTP route, or undefined if it has none or its host is an IP address. */
export function hostOf(route: Route): string | undefined {
  if (route === INTERNAL_ROUTE) return undefined;
  const [host = ''] = route.split('/', 1);
  return host === '' || tcpPortOf(route) !== undefined || isIP(host) !== 0 ? undefined : host;
}

/** Whether the host name can exist in public DNS. */
export function isPublicHost(host: string): boolean {
  return !PRIVATE.test(host);
}
