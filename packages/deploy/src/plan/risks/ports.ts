/** The ports that a change opens to other machines. */
import { isIPv6 } from 'node:net';
import { type Spec, statsAddress } from '../../model/container.ts';
import { bindText, DUAL_STACK, isLoopback } from '../../model/networks.ts';
import { hostPorts } from '../../model/port-holders.ts';
import { type Risk, riskyChanges } from '../../model/risk.ts';

interface Exposure {
  readonly what: string;
  readonly address: string;
  readonly isRoute?: boolean;
}

/** The routes of a new cluster are the purpose of its deploy, so only its other ports count. */
export function portRisks(before: readonly Spec[], after: readonly Spec[]): Risk[] {
  const hasBalancer = before.some(({ published }) => published);
  const open = before.flatMap((spec) => exposures(spec, true));
  const opened = after
    .flatMap((spec) => exposures(spec, hasBalancer))
    .filter((each) => !isLoopback(each.address) && !open.some((old) => covers(old, each)));
  return riskyChanges(
    opened.map(({ what }) => {
      const addresses = opened.filter((each) => each.what === what).map(({ address }) => bindText(address));
      return `${what} becomes public on ${addresses.join(' and ')}, past a host firewall such as UFW`;
    }),
  );
}

function exposures({ service, extras, published }: Spec, withRoutes: boolean): Exposure[] {
  if (!published) {
    return (extras?.ports ?? []).map(({ target, hostPort, address }) => ({
      what: `the port ${hostPort && `${hostPort}:`}${target} of ${service}`,
      address: address || DUAL_STACK,
    }));
  }
  const routes = withRoutes ? hostPorts(published).filter(({ port }) => port !== published.stats) : [];
  return [
    ...routes.map(({ port, address }) => ({ what: `the balancer's port ${port}`, address, isRoute: true })),
    { what: `the dashboard's port ${published.stats}`, address: statsAddress(published) },
  ];
}

function covers(old: Exposure, { what, address, isRoute }: Exposure): boolean {
  // `bind: all` follows the server's support for IPv6, without a change to the file.
  const wildcard = address === DUAL_STACK && !isRoute ? DUAL_STACK : isIPv6(address) ? '::' : '0.0.0.0';
  return old.what === what && [address, wildcard, DUAL_STACK].includes(old.address);
}
