/**
 * Derives an app's entry in the table from the configuration of its containers. What its nodes announce does not count,
 * because a compromised one can announce anything.
 */
import { DEFAULT_ROUTE, INTERNAL_ROUTE, portRouteOf, type Route } from '@rollcall/membership';
import { expandNetworks, parseProxies } from '@rollcall/service-settings';
import type { Environment, FoundContainer, Spec } from '../../model/container.ts';
import { NO_PORT, routesVariable } from '../../model/service-variables.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { AppEntry } from '../../state/gateway/ownership.ts';
import { firstBalancer, imageConfigOf } from '../../state/gateway/site.ts';
import { withUnmanagedNodes } from '../../state/unmanaged.ts';
import { all } from '../../support/async.ts';

/** The balancer's own port, which `sni:` and `tls:` routes can share with HTTPS. */
const HTTPS_PORT = 443;

/** Returns the entry that an app has after a change. */
export async function readEntry(cluster: Cluster, desired: DesiredApp = {}): Promise<AppEntry> {
  const balancer = firstBalancer(cluster, desired);
  const [hosts, image] = await Promise.all([
    readHosts(cluster, desired),
    balancer && imageConfigOf(balancer, cluster),
  ]);
  const env = { ...image?.env, ...balancer?.spec.env };
  const setting = (name: string) => env[name]?.trim().toLowerCase() ?? '';
  const headerKb = Number(setting('ROLLCALL_MAX_HEADER_KB'));
  const hasProxies = setting('ROLLCALL_PROXY_PROTOCOL') === 'on';
  return {
    name: cluster.name,
    hosts,
    options: [
      ...(headerKb > 0 ? [`headers ${headerKb}`] : []),
      ...(setting('ROLLCALL_ABORT_ON_CLOSE') === 'off' ? ['half-close'] : []),
    ],
    https: balancer?.spec.published?.https,
    proxies: hasProxies ? expandNetworks(parseProxies(setting('ROLLCALL_TRUSTED_PROXIES')) ?? []).sort() : [],
  };
}

/** Returns the host names of an app after a change, with `/` if it has a route for any host. */
export async function readHosts(cluster: Cluster, desired: DesiredApp = {}): Promise<string[]> {
  const { engine } = cluster;
  const { workloads = [], obsolete = [], traffic } = desired;
  const stays = ({ id, service, spec, isByHand }: FoundContainer) =>
    isByHand ||
    (id !== traffic?.added?.old?.id &&
      ![...obsolete, ...(spec?.app ? [] : workloads)].some((each) => each.service === service));
  const { containers } = await withUnmanagedNodes(cluster);
  const isNode = ({ role }: Pick<FoundContainer, 'role'>) => role === 'backend';
  const routes = await Promise.all([
    all(containers.filter(isNode).filter(stays), ({ id, spec }) =>
      routesOf(spec, async () => (await engine.creation(id))?.env),
    ),
    all([workloads, traffic?.added?.sidecar ?? []].flat().filter(isNode), (node) =>
      routesOf(node.spec, async () => ({ ...(await imageConfigOf(node, cluster))?.env, ...node.spec.env })),
    ),
  ]);
  return hostsOf(routes.flat(2));
}

async function routesOf(
  spec: Spec | undefined,
  readVariables: () => Promise<Environment | undefined>,
): Promise<readonly Route[]> {
  if (spec?.env['ROLLCALL_PORT'] === NO_PORT) return [];
  if (spec?.routes) return spec.routes;
  const env = await readVariables();
  if (!env || env['ROLLCALL_PORT'] === NO_PORT) return [];
  return routesVariable.parse(env[routesVariable.name] ?? '') ?? routesVariable.fallback;
}

function hostsOf(routes: readonly Route[]): string[] {
  const hosts = routes.flatMap((route) => {
    const tcp = portRouteOf(route);
    // The CA validates the host of a `tls:` route on the web ports, whichever port the route has.
    if (tcp) return tcp.by === 'tls' || (tcp.by === 'sni' && tcp.port === HTTPS_PORT) ? [tcp.host] : [];
    return route === INTERNAL_ROUTE ? [] : [route.split('/')[0] || DEFAULT_ROUTE];
  });
  return [...new Set(hosts)].sort();
}
