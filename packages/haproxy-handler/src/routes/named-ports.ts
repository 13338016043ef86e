/* The ports of the name holders. The socket selects the service, so a call can have any protocol and any Host header. */
import { portRouteOf } from '@rollcall/membership';
import { namedPortName } from '../haproxy/backends-and-ports.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import { WEB_PORT } from '../ports.ts';
import { isTcp, type RegisteredServer, serviceOf } from '../server.ts';
import type { Service } from './distinct-services.ts';

/** A node, or a service without nodes. */
type Callee = Service & Partial<Pick<RegisteredServer, 'name' | 'mode' | 'otherPorts' | 'protocol'>>;

/**
 * Which calls to a port go to the service's backend. The others go directly to the same port of a node.
 * - `tcp`, `http`: all of them, so the caller's protocol need not be detected
 * - `h1`: HTTP/1
 * - `h2`: HTTP/1 and HTTP/2
 */
type Carried = 'tcp' | 'http' | 'h1' | 'h2' | 'none';

function portsOf({ backend, port, otherPorts = [], routes, protocol }: Callee): Map<number, Carried> {
  const ports = new Map<number, Carried>();
  if (!isTcp(backend)) ports.set(WEB_PORT, 'http');
  else
    for (const routed of routes.flatMap(({ route }) => portRouteOf(route) ?? []))
      if (routed.by !== 'tls') ports.set(routed.port, 'tcp');
  for (const other of otherPorts) ports.set(other, 'none');
  const version = protocol === 'h2c' ? 'h2' : 'h1';
  if (port !== undefined) ports.set(port, isTcp(backend) ? 'tcp' : version);
  return ports;
}

function withHolder(callees: readonly Callee[], holders: NameHolders | undefined): Callee[] {
  return holders?.size ? callees.filter(({ backend }) => holders.has(serviceOf(backend))) : [];
}

/** The ports to take from the holders, as section names. */
export function namedPorts(callees: readonly Callee[], holders: NameHolders | undefined): string[] {
  const names = withHolder(callees, holders).flatMap((callee) =>
    [...portsOf(callee).keys()].map((port) => namedPortName({ service: serviceOf(callee.backend), port })),
  );
  return [...new Set(names)];
}

/**
 * Entries for the route map: `PORT:api:3000` has the backend and what it carries, and `NO-PORT:api:3000/NODE` marks a node of
 * a release that does not listen there.
 */
export function namedPortEntries(
  callees: readonly Callee[],
  holders: NameHolders | undefined,
): [string, string][] {
  const entries = new Map<string, string>();
  const byService = new Map<string, Set<number>>();
  // Where releases disagree, the nodes in rotation come last and win.
  const held = withHolder(callees, holders).sort(
    (a, b) => Number(a.mode === 'ready') - Number(b.mode === 'ready'),
  );
  for (const callee of held) {
    const service = serviceOf(callee.backend);
    for (const [port, carried] of portsOf(callee)) {
      entries.set(`PORT:${service}:${port}`, `${callee.backend}/${carried}`);
      if (carried !== 'http' && carried !== 'tcp')
        byService.set(service, (byService.get(service) ?? new Set<number>()).add(port));
    }
  }
  for (const { name, backend, port: main, otherPorts } of held) {
    const service = serviceOf(backend);
    for (const port of byService.get(service) ?? [])
      if (name !== undefined && port !== main && !otherPorts?.includes(port))
        entries.set(`NO-PORT:${service}:${port}/${name}`, 'on');
  }
  return [...entries];
}
