import { tcpPortOf } from '@rollcall/membership';
import type { FoundContainer } from '../../model/container.ts';
import type { BalancerViews } from '../node-status.ts';

/** A service as the balancers see it. */
export interface ServiceLine {
  readonly service: string;
  /** Its routes at each running balancer, or null if it reports none. */
  readonly routes: Readonly<Record<string, readonly string[] | null>>;
  /** The balancers serve the maintenance page. */
  readonly inMaintenance?: true;
}

/** A route that a balancer rejected. */
export interface RejectedRoute {
  /** The balancer. */
  readonly by: string;
  readonly service: string;
  readonly route: string;
  /** Completes a sentence that starts with the route. */
  readonly reason: string;
  /** The service that holds the route; null if no service may use it. */
  readonly heldBy: string | null;
}

/** A TCP route whose port is open in a balancer, but not published on the host. */
export interface UnpublishedPort {
  readonly balancer: string;
  readonly service: string;
  readonly port: number;
}

/** Lists the services that have nodes here or that a balancer knows, since nodes may run on other hosts. */
export function serviceLines(containers: readonly FoundContainer[], views: BalancerViews): ServiceLine[] {
  const known = [...views.values()].flatMap((view) => [
    ...(view?.services ?? []),
    ...(view?.refusedClaims ?? []),
    ...(view?.servers ?? []),
  ]);
  const services = [...views.values()].flatMap((view) => view?.services ?? []);
  const names = [...containers, ...known].flatMap(({ service }) => service ?? []);
  return [...new Set(names)].sort().map((service) => ({
    service,
    routes: Object.fromEntries(
      [...views].map(([balancer, view]) => [
        balancer,
        view ? (view.services.find((each) => each.service === service)?.routes ?? []) : null,
      ]),
    ),
    ...(services.some((each) => each.service === service && each.inMaintenance) && {
      inMaintenance: true as const,
    }),
  }));
}

/** Returns one sentence for each rejected setting, without duplicates across balancers. */
export function rejectedSettings(views: BalancerViews): string[] {
  const services = [...views.values()].flatMap((view) => view?.services ?? []);
  const lines = services.flatMap(({ service, refusedSettings: rejected = [] }) =>
    rejected.map(({ setting, reason }) => `${service}: ${setting} ${reason}`),
  );
  return [...new Set(lines)];
}

export function rejectedRoutes(views: BalancerViews): RejectedRoute[] {
  return [...views].flatMap(([by, view]) =>
    (view?.refusedClaims ?? []).map(({ heldBy, ...rejected }) => ({
      by,
      ...rejected,
      heldBy: heldBy ?? null,
    })),
  );
}

/** Unmanaged balancers are skipped, because their ports are unknown. */
export function unpublishedPorts(
  containers: readonly FoundContainer[],
  views: BalancerViews,
): UnpublishedPort[] {
  return containers.flatMap(({ node, spec }) => {
    const { published } = spec ?? {};
    if (!published) return [];
    return (views.get(node)?.services ?? []).flatMap(({ service, routes }) =>
      tcpPortsOf(routes)
        .filter((port) => published.tcp?.[port] === undefined)
        .map((port) => ({ balancer: node, service, port })),
    );
  });
}

export function tcpPortsOf(routes: readonly string[]): number[] {
  return routes.flatMap((route) => tcpPortOf(route) ?? []);
}
