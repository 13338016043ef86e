import { type PortRoute, portRouteOf, type ServiceRoute } from '@rollcall/membership';
import { HTTPS_PORT } from '../ports.ts';
import { type Server, WEB } from '../server.ts';

/**
 * The names of the service backends and port frontends in HAProxy's configuration. A port is `*:5432` for
 * plain TCP, `tls*:5432` for routing by SNI, `api*3000` at a name holder, or `internal*:3000` for calls by name
 * that reach the balancer's own address. Adding a name requires a reload.
 */
export type BackendsAndPorts = ReadonlySet<string>;

/** The minimum that every configuration contains. */
export const WEB_ALONE: BackendsAndPorts = new Set([WEB]);

/** HAProxy reads the names from one line and prints them in one response. Both are limited to 16 KiB. */
const NAMES_BYTES_MAX = 8_192;

const PORT = /^(?:tls|internal)?\*:(\d+)$/;

export function portName(port: number, by: PortRoute['by'] = 'tcp'): string {
  return `${by === 'tcp' ? '' : 'tls'}*:${port}`;
}

export function internalPortName(port: number): string {
  return `internal*:${port}`;
}

export function isInternalPort(name: string): boolean {
  return name.startsWith('internal*:');
}

/** A port at the holder of a service's name. */
export interface NamedPort {
  readonly service: string;
  readonly port: number;
}

export function namedPortName({ service, port }: NamedPort): string {
  return `${service}*${port}`;
}

export function namedPortOf(name: string): NamedPort | undefined {
  const [, service, port] = /^(.+)\*(\d+)$/.exec(name) ?? [];
  return service === undefined ? undefined : { service, port: Number(port) };
}

/** The balancer's own port; undefined for a backend or a port of a name holder. */
export function portOf(name: string): number | undefined {
  const digits = PORT.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function isTlsPort(name: string): boolean {
  return name.startsWith('tls*:');
}

/** Whether a route conflicts with one of the balancer's own ports. TLS passthrough routes can share the HTTPS port. */
export function isOwnPort({ port, by }: PortRoute, ownPorts: readonly number[]): boolean {
  return ownPorts.includes(port) && !(by === 'sni' && port === HTTPS_PORT);
}

/** The backend and ports that a node's server needs. Routes to the balancer's own ports are omitted. */
export function backendAndPortsOf(
  { backend, routes }: Pick<Server, 'backend'> & { readonly routes: readonly ServiceRoute[] },
  ownPorts: readonly number[],
): string[] {
  const ports = routes.flatMap(({ route }) => portRouteOf(route) ?? []);
  const names = ports.filter((each) => !isOwnPort(each, ownPorts)).map(({ port, by }) => portName(port, by));
  return [backend, ...new Set(names)];
}

type RoutedServer = Parameters<typeof backendAndPortsOf>[0];

export function neededBy(servers: readonly RoutedServer[], ownPorts: readonly number[]): BackendsAndPorts {
  const names = new Set(servers.flatMap((server) => backendAndPortsOf(server, ownPorts)));
  for (const name of lostPorts(servers)) names.delete(name);
  return names;
}

/**
 * Returns the port names that lose a conflict. A port serves either plain TCP or routing by SNI, whichever
 * was requested first.
 */
export function lostPorts(services: readonly Pick<RoutedServer, 'routes'>[]): ReadonlySet<string> {
  const first = new Map<string, number>();
  for (const { route, since } of services.flatMap(({ routes }) => routes)) {
    const requested = portRouteOf(route);
    const name = requested && portName(requested.port, requested.by);
    if (name !== undefined) first.set(name, Math.min(since, first.get(name) ?? since));
  }
  const lost = [...first].filter(([name, since]) => {
    const other = first.get(isTlsPort(name) ? name.slice('tls'.length) : `tls${name}`);
    return other !== undefined && (other < since || (other === since && isTlsPort(name)));
  });
  return new Set(lost.map(([name]) => name));
}

/** Whether the names fit within HAProxy's size limit. */
export function fit(names: Iterable<string>): boolean {
  return Buffer.byteLength([...names].join('/')) <= NAMES_BYTES_MAX;
}
