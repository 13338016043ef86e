/** Keeps the ports that were meant for a laptop off the internet. Docker publishes them past firewalls such as UFW. */
import * as v from 'valibot';
import { EXTENSION } from '../file/extension.ts';
import { isPublic, onLoopback, type PortMapping, portEntry, readPort } from '../file/port-mapping.ts';
import { mappingAt } from '../file/values.ts';
import type { Variables } from '../file/variables.ts';
import type { Draft } from './draft.ts';
import { DATA_PORT, isDebugPort, MAIL_PORT, MEDIA_PORT, TLS_PORT } from './known.ts';
import { isApp, isProxy } from './service-kind.ts';
import { isTcp, mainMapping } from './service-port.ts';
import type { Service } from './services.ts';

/**
 * Whether a port of a plain container is meant for clients.
 *
 * @param front the one that they reach directly
 */
export function staysPublic(
  port: PortMapping,
  service: Service,
  front: Service | undefined,
  all: readonly Service[],
): boolean {
  const { target, published } = port;
  if (!isPublic(port) || DATA_PORT.test(target) || isDebugPort(target, service) || !isApp(service, all))
    return false;
  // Unlike a relay for development, a mail server offers IMAP over TLS.
  const isMail =
    MAIL_PORT.test(published) &&
    all.some(({ mappings }) => mappings.some((each) => each.published === '993'));
  if (isMail || (!isTcp(port) && MEDIA_PORT.test(target))) return true;
  if (service !== front) return false;
  // A proxy's further ports include its dashboard or admin API.
  const isDashboard = /traefik/.test(service.baseImage) && target === '8080' && published !== '80';
  const isWeb = TLS_PORT.test(target) || published === '443' || target === mainMapping(service)?.target;
  return !isProxy(service) || (isWeb && !isDashboard);
}

/** Moves a service's published ports to the loopback address. */
export function closePorts(
  draft: Draft,
  service: string,
  variables: Variables,
  isKept: (port: PortMapping) => boolean,
): void {
  const path = ['services', service, 'ports'];
  const entries = draft.get(path);
  if (!Array.isArray(entries)) return;
  for (const [index, entry] of entries.entries()) {
    const parsed = v.safeParse(portEntry, entry);
    if (!parsed.success || isKept(readPort(parsed.output, variables))) continue;
    const closed = onLoopback(parsed.output, variables);
    if (closed === undefined) continue;
    const { target } = mappingAt(entry);
    const [keys, change] =
      target === undefined
        ? [[], `${entry} -> ${closed}`]
        : [['host_ip'], `${target} gets host_ip ${closed}`];
    draft.setInList(path, [String(index), ...keys], closed, `${change} (not public)`);
  }
}

/** Removes a service's TCP routes. A run without a server makes them from `ports`, for the loopback address. */
export function closeTcpRoutes(draft: Draft, service: string): void {
  const path = ['services', service, EXTENSION, 'route'];
  const route = draft.get(path);
  if (typeof route !== 'string' || !route.split(',').every((each) => each.trim().startsWith('tcp:'))) return;
  draft.set(path, '""');
  draft.warnings.push(closedRouteWarning(service, route));
}

export function closedRouteWarning(service: string, route: string): string {
  return `Only other services can reach ${service}. To make it public, set its ${EXTENSION}.route to a host name or to ${route}.`;
}
