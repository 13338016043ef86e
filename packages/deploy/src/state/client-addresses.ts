import type { EnginePlatform } from '../engine/engine.ts';
import { acceptsRemoteIpv6, ipv6NetworkName, isLoopback } from '../model/networks.ts';
import { msg, suggest, type Text } from '../support/message.ts';
import type { Cluster } from './cluster.ts';

const CONSEQUENCE =
  'They all appear as one private address, so allow-from cannot tell them apart and they share one rate limit.';

/** Warns if balancers accept remote clients but see the engine's address instead of theirs. */
export async function clientAddressWarnings({
  name,
  engine,
  containers,
}: Omit<Cluster, 'all'>): Promise<Text[]> {
  const exposed = containers.filter(({ spec }) => spec?.published && !isLoopback(spec.published.bind));
  if (exposed.length === 0) return [];
  const platform = await engine.platform();
  const proxied = proxyWarning(platform);
  if (proxied !== undefined) return [proxied];
  const ipv6 = exposed.filter(({ spec }) => spec?.published && acceptsRemoteIpv6(spec.published));
  const warnings: Text[] = [];
  if (ipv6.some(({ networks }) => !networks.includes(ipv6NetworkName(name)))) {
    warnings.push(
      msg`the balancers have no IPv6 network, which hides the addresses of IPv6 clients. ${CONSEQUENCE} Run ${suggest('up')} to recreate the balancers with one.`,
    );
  }
  if (ipv6.length > 0 && !platform.hasIpv6Nat) {
    warnings.push(
      `Docker before version 27 hides the addresses of IPv6 clients by default. ${CONSEQUENCE} ` +
        'Upgrade Docker, or make sure that daemon.json sets "experimental" and "ip6tables" to true.',
    );
  }
  return warnings;
}

function proxyWarning({ isDockerDesktop, isRootless }: EnginePlatform): string | undefined {
  if (isDockerDesktop) {
    return (
      `Docker Desktop hides the addresses of clients. ${CONSEQUENCE} ` +
      'Use Docker Engine on Linux to serve remote clients.'
    );
  }
  if (!isRootless) return undefined;
  // The API does not report the port driver: https://github.com/rootless-containers/rootlesskit/blob/master/docs/port.md
  return (
    `a rootless engine hides the addresses of clients by default. ${CONSEQUENCE} ` +
    'Run the engine as root, or make sure that its port driver propagates source addresses, as slirp4netns does for IPv4.'
  );
}
