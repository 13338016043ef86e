import { INTERNAL_ROUTE, type Route, type ServiceRoute } from '@rollcall/membership';
import { type BackendsAndPorts, internalPortName } from '../haproxy/backends-and-ports.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import { WEB_PORT } from '../ports.ts';
import { type RegisteredServer, serviceOf } from '../server.ts';
import { byBackend } from '../servers/by-backend.ts';
import type { AwayService } from './away-services.ts';
import { internalPorts } from './service-names.ts';

interface Input {
  readonly servers: readonly RegisteredServer[];
  readonly away: readonly AwayService[];
  readonly reservedPorts?: readonly number[] | undefined;
  readonly nameHolders?: NameHolders | undefined;
  readonly configured: BackendsAndPorts | undefined;
  readonly unavailable: ReadonlyMap<string, string>;
}

interface Rejection {
  readonly service: string;
  readonly route: Route;
  readonly reason: string;
  readonly nodes: readonly string[];
}

/** Decides which services get `@internal`. Any number of them can have it, and it leads nowhere in the route map. */
export function internalRouting(input: Input): { granted: string[]; rejected: Rejection[] } {
  const { servers, away, reservedPorts, unavailable, configured } = input;
  const ports = internalPorts(servers, reservedPorts);
  const isInternal = ({ routes }: { routes: readonly ServiceRoute[] }) =>
    routes.some(({ route }) => route === INTERNAL_ROUTE);
  const granted = away.filter(isInternal).map(({ service }) => service);
  const rejected: Rejection[] = [];
  for (const [backend, own] of byBackend(servers)) {
    if (!own.some(isInternal)) continue;
    const service = serviceOf(backend);
    const reject = (reason: string) =>
      rejected.push({ service, route: INTERNAL_ROUTE, reason, nodes: own.map(({ name }) => name) });
    const problem = reservedPorts
      ? (unavailable.get(backend) ?? unavailable.get(internalPortName(WEB_PORT)))
      : 'needs ROLLCALL_SERVICE_NAMES, which is off on this balancer';
    if (problem !== undefined) {
      reject(problem);
      continue;
    }
    if (configured?.has(backend) ?? true) granted.push(service);
    const isOpen = (name: string) => ports.has(name) && !unavailable.has(name);
    const closed = own.find(({ port }) => !isOpen(internalPortName(port)));
    if (closed && !input.nameHolders?.has(service))
      reject(`cannot use port ${closed.port}, which is taken on the balancer; call http://${service}/`);
  }
  return { granted, rejected };
}
