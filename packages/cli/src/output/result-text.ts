import { isIP } from 'node:net';
import {
  commandLine,
  joinText,
  msg,
  type NodeLine,
  type Overview,
  type Published,
  serverName,
  statsAddress,
  type Text,
} from '@rollcall/deploy';
import { INTERNAL_ROUTE, tcpPortOf } from '@rollcall/membership';
import { certificatesTable, trustNote } from './certificates.ts';
import { exposureNotes, routeNotes } from './notes.ts';
import type { Paint } from './text.ts';

/**
 * What `up` and `add` print at the end: where the cluster is reached, what to try next, and what needs attention.
 *
 * @param next the commands to suggest, without `rollcall`
 * @param service limits the suggested requests to one service
 * @param engineHost the engine's address
 */
export function resultText(
  headline: string,
  overview: Overview,
  next: readonly string[],
  paint: Paint,
  { service, engineHost }: { readonly service?: string | undefined; readonly engineHost?: string } = {},
): Text {
  const server = serverName(engineHost);
  const addresses = overview.nodes.flatMap((line) => {
    const text = balancerAddresses(line, overview, server);
    return text === undefined ? [] : [`${line.node.padEnd(8)}  ${text}`];
  });
  const commands = [...sampleRequests(overview, service, server), ...next.map(commandLine)];
  const indented = (lines: readonly Text[]) => joinText(lines.map((line) => msg`  ${line}\n`));
  return joinText(
    [
      `${headline}\n`,
      indented(addresses),
      msg`Next steps:\n${indented([...commands, commandLine('--help')])}`,
      ...routeNotes(overview, paint),
      exposureNotes(overview, paint),
      certificatesTable(overview.hosts, new Date()),
      trustNote(overview, paint),
    ].filter((part) => part !== ''),
    '\n',
  );
}

/**
 * What a deploy of an app file prints at the end: where each service is reached, and what needs attention.
 *
 * @param engineHost the engine's address, whose host name stands in for routes without one
 */
export function appResultText(headline: string, overview: Overview, engineHost: string, paint: Paint): Text {
  const balancer = overview.nodes.find(({ container }) => container?.published);
  const published = balancer?.container?.published;
  const server = serverName(engineHost);
  const lines = overview.services.flatMap(({ service, routes }) => {
    const [route] = routes[balancer?.node ?? ''] ?? [];
    if (route === undefined || !published) return [];
    const address =
      route === INTERNAL_ROUTE ? `http://${service}/ (internal)` : routeAddress(route, published, server);
    return [`  ${service.padEnd(8)}  ${address}\n`];
  });
  return joinText(
    [
      `${headline}\n${lines.join('')}`,
      ...routeNotes(overview, paint),
      certificatesTable(overview.hosts, new Date()),
      trustNote(overview, paint),
    ].filter((part) => part !== ''),
    '\n',
  );
}

function routeAddress(
  route: string,
  { bind, http, https, tcp }: Published,
  server: string | undefined,
): string {
  const machine = urlHost(reachableAt(bind, server));
  const tcpPort = tcpPortOf(route);
  if (tcpPort !== undefined) return `${machine}:${tcp?.[tcpPort] ?? https ?? tcpPort}`;
  const [, host = '', path = ''] = /^([^/]*)\/?(.*)$/.exec(route) ?? [];
  const [scheme, port, standard] =
    host !== '' && https !== undefined ? ['https', https, 443] : ['http', http, 80];
  return `${scheme}://${host || machine}${port === standard ? '' : `:${port}`}/${path}`;
}

/** Suggests one request for each service, to its first route through the first balancer. */
function sampleRequests(
  { nodes, services }: Overview,
  wanted: string | undefined,
  server: string | undefined,
): string[] {
  const balancer = nodes.find(({ container }) => container?.published);
  const published = balancer?.container?.published;
  if (!balancer || !published) return [];
  return services
    .filter(({ service }) => wanted === undefined || service === wanted)
    .flatMap(({ routes }) => {
      const [route] = routes[balancer.node] ?? [];
      return route === undefined ? [] : (requestFor(route, published, server) ?? []);
    });
}

/** Returns a command that sends a request to a route; undefined if it is internal or its port is not published. */
export function requestFor(route: string, published: Published, server?: string): string | undefined {
  if (route === INTERNAL_ROUTE) return undefined;
  const machine = reachableAt(published.bind, server);
  const port = tcpPortOf(route);
  if (port !== undefined) {
    const hostPort = published.tcp?.[port];
    return hostPort === undefined ? undefined : `nc ${machine} ${hostPort}`;
  }
  const slash = route.indexOf('/');
  const host = slash < 0 ? route : route.slice(0, slash);
  const path = slash < 0 ? '' : route.slice(slash + 1);
  return `curl ${host === '' ? '' : `-H "Host: ${host}" `}${url(machine, published.http)}${path}`;
}

/** Lists the host addresses of a balancer; undefined for any other node. Among several hosts, only the manager has the dashboard. */
export function balancerAddresses(
  { container }: NodeLine,
  { machines = [] }: Overview,
  server: string | undefined,
): string | undefined {
  if (!container?.published) return undefined;
  const worker = machines.find(({ name, isManager }) => name === container.host && !isManager);
  return addressesText(container.published, worker?.address ?? server, !worker);
}

export function addressesText(published: Published, server?: string, hasDashboard = true): string {
  const { bind, http, https, stats, tcp = {} } = published;
  const machine = reachableAt(bind, server);
  const ports = Object.entries(tcp).map(
    ([port, hostPort]) => `  tcp:${port} at ${urlHost(machine)}:${hostPort}`,
  );
  const secure = https === undefined ? '' : `  https at ${urlHost(machine)}:${https}`;
  const dashboard = hasDashboard
    ? `  dashboard ${url(reachableAt(statsAddress(published), server), stats)}rollcall`
    : '';
  return `${url(machine, http)}${secure}${dashboard}${ports.join('')}`;
}

function url(machine: string, port: number): string {
  return `http://${urlHost(machine)}:${port}/`;
}

function urlHost(machine: string): string {
  return machine.includes(':') ? `[${machine}]` : machine;
}

/**
 * The engine publishes on all addresses if `bind` is not an IP address.
 *
 * @param server the name of a remote engine's host
 */
function reachableAt(bind: string, server: string | undefined): string {
  if (bind === '::') return server ?? '::1';
  return bind === '0.0.0.0' || isIP(bind) === 0 ? (server ?? '127.0.0.1') : bind;
}
