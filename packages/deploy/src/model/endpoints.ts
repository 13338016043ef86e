/** Which networks a container joins, and under which names. */
import { settings } from '@rollcall/handler';
import type { DesiredContainer, Spec } from './container.ts';
import type { ServiceNetwork } from './network-settings.ts';
import { NO_PORT } from './service-variables.ts';

/** A container's connection to a network. */
export interface Endpoint extends Omit<ServiceNetwork, 'definition'> {
  /** `NAME:ALIAS`: an alias that only this container sees. */
  readonly links?: readonly string[];
}

/** Where other containers reach a service by its names and static addresses. */
export function serviceEndpoints({ service, networks = [], extras = {} }: Spec, cluster: string): Endpoint[] {
  if (extras.hostConfig?.['NetworkMode']) return [];
  const own = extras.networks ?? [{ network: cluster }];
  const others = networks.filter((name) => !own.some(({ network }) => network === name));
  const names = [service ?? [], extras.aliases ?? [], extras.hostname ?? []].flat();
  return [...own, ...others.map((network): ServiceNetwork => ({ network }))].map(
    ({ definition: _, aliases = [], ...endpoint }) => ({
      ...endpoint,
      aliases: [...new Set([...names, ...aliases])],
    }),
  );
}

/** A container is created with the first of these. It has none if it uses the network of the host or of another container. */
export function containerEndpoints(
  { role, node, spec, oneOff }: Pick<DesiredContainer, 'role' | 'node' | 'spec' | 'oneOff'>,
  cluster: string,
): Endpoint[] {
  if (spec.app) return [];
  const links = spec.extras?.links && { links: spec.extras.links };
  const isNamed = oneOff ? oneOff.standsIn : role === 'plain' || isNamedWorker(spec);
  const endpoints = serviceEndpoints(spec, cluster).map((endpoint): Endpoint => {
    const { aliases, ipv4, ipv6, linkLocal, mac, ...anonymous } = endpoint;
    return { ...(isNamed ? endpoint : anonymous), ...links };
  });
  if (oneOff || role === 'plain') return endpoints;
  const shared = endpoints.find(({ network }) => network === cluster);
  // Nodes join through the first of these names when ROLLCALL_JOIN is not set.
  const aliases = [...settings.join.fallback, node, ...(shared?.aliases ?? [])];
  return [{ ...shared, network: cluster, aliases }, ...endpoints.filter((each) => each !== shared)];
}

/** The balancers serve the names of a service with a port. A worker's nodes have its names themselves. */
export function isNamedWorker({ env, isFromFile }: Spec): boolean {
  return isFromFile === true && env['ROLLCALL_PORT'] === NO_PORT;
}
