import type { HostStatus } from '@rollcall/haproxy-handler';
import { hostOf } from '@rollcall/membership';
import type { FoundContainer } from '../../model/container.ts';
import { CUSTOM_CERTIFICATES } from '../../model/mounts.ts';
import type { BalancerViews } from '../node-status.ts';

/** A host that is or will be served over HTTPS. */
export interface HostLine {
  readonly host: string;
  /** The status at each running balancer, or null if it reports none. */
  readonly seenBy: Readonly<Record<string, HostStatus | null>>;
}

/** Empty where no balancer serves HTTPS. */
export function hostLines(views: BalancerViews): HostLine[] {
  const hosts = [...views.values()].flatMap((view) => view?.https?.hosts.map(({ host }) => host) ?? []);
  return [...new Set(hosts)].sort().map((host) => ({
    host,
    seenBy: Object.fromEntries(
      [...views].map(([balancer, view]) => [
        balancer,
        view?.https?.hosts.find((each) => each.host === host) ?? null,
      ]),
    ),
  }));
}

/**
 * Whether HTTPS is enabled, but all HTTP routes lack the host name that a certificate needs. A balancer reports only
 * the certificates of routed hosts, so custom ones are recognized by their mount.
 */
export function lacksHttpsHost(balancers: readonly FoundContainer[], views: BalancerViews): boolean {
  return balancers.some(({ node, mounts }) => {
    const view = views.get(node);
    if (!view?.https || view.https.hosts.length > 0) return false;
    if (mounts.some(({ path }) => `${path}/`.startsWith(`${CUSTOM_CERTIFICATES}/`))) return false;
    const routes = view.services.flatMap((service) => service.routes);
    return (
      routes.some((route) => route.startsWith('/')) && routes.every((route) => hostOf(route) === undefined)
    );
  });
}
