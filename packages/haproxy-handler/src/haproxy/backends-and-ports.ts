import { type PortRoute, portRouteOf, type ServiceRoute } from '@rollcall/membership';
import { HTTPS_PORT } from '../ports.ts';
import { type Server, WEB } from '../server.ts';

/**
 * The names of the services' backends in HAProxy's configuration, and of the frontends for ports: `*:5432`, or `tls*:5432`
 * where connections by TLS are told apart by their host, or `internal*:3000` for calls by name. HAProxy has to reload for a new one.
 */
export type BackendsAndPorts = ReadonlySet<string>;

/** Every configuration has this much. */
export const WEB_ALONE: BackendsAndPorts = new Set([WEB]);

/** HAProxy reads the names from one line and prints them in one answer; both may have 16 KiB. */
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

/** Undefined for the name of a backend. */
export function portOf(name: string): number | undefined {
  const digits = PORT.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function isTlsPort(name: string): boolean {
  return name.startsWith('tls*:');
}

/**
 * Whether a route asks for a port that the balancer has itself. That of HTTPS can be shared with services that decrypt
 * their own hosts.
 */
export function isOwnPort({ port, by }: PortRoute, ownPorts: readonly number[]): boolean {
  return ownPorts.includes(port) && !(by === 'sni' && port === HTTPS_PORT);
}

/** The backend and the ports that a node's server needs, without the balancer's own ports, which are refused. */
export function backendAndPortsOf(
  { backend, routes }: Pick<Server, 'backend'> & { readonly routes: readonly ServiceRoute[] },
  ownPorts: readonly number[],
): string[] {
  const ports = routes.flatMap(({ route }) => portRouteOf(route) ?? []);
  const names = ports.filter((each) => !isOwnPort(each, ownPorts)).map(({ port, by }) => portName(port, by));
  return [backend, ...new Set(names)];
}

type Asking = Parameters<typeof backendAndPortsOf>[0];

export function neededBy(servers: readonly Asking[], ownPorts: readonly number[]): BackendsAndPorts {
  const names = new Set(servers.flatMap((server) => backendAndPortsOf(server, ownPorts)));
  for (const name of lostPorts(servers)) names.delete(name);
  return names;
}

/**
 * The names of ports that cannot be had: another service asked first for the same port in the other way, for all connections
 * or for those by TLS to its host.
 */
export function lostPorts(services: readonly Pick<Asking, 'routes'>[]): ReadonlySet<string> {
  const first = new Map<string, number>();
  for (const { route, since } of services.flatMap(({ routes }) => routes)) {
    const asked = portRouteOf(route);
    const name = asked && portName(asked.port, asked.by);
    if (name !== undefined) first.set(name, Math.min(since, first.get(name) ?? since));
  }
  const lost = [...first].filter(([name, since]) => {
    const other = first.get(isTlsPort(name) ? name.slice('tls'.length) : `tls${name}`);
    return other !== undefined && (other < since || (other === since && isTlsPort(name)));
  });
  return new Set(lost.map(([name]) => name));
}

/** Whether HAProxy can have this many names. */
export function fit(names: Iterable<string>): boolean {
  return Buffer.byteLength([...names].join('/')) <= NAMES_BYTES_MAX;
}
