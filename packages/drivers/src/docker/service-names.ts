/** The parts of a container's create options that let it make or serve calls by name. */

import {
  BALANCERS_ALIAS,
  containerEndpoints,
  type DesiredContainer,
  type Environment,
  type Spec,
  servesNames,
} from '@rollcall/deploy';
import { publicHttpPort } from '@rollcall/deploy/internal';
import { endpointOptions } from './endpoints.ts';

/** The balancer's port for public HTTP. If it serves calls by name, port 80 is for those and must not be published. */
export function publicWebPort(env: Environment): string {
  return `${publicHttpPort(env)}/tcp`;
}

/** @param ports the container's published ports, such as `443/tcp` */
export function publishedPortsVariable(env: Environment, ports: readonly string[]): Environment {
  if (!servesNames(env)) return {};
  return { ROLLCALL_PUBLISHED_PORTS: [...new Set(ports.map((port) => Number.parseInt(port, 10)))].join(',') };
}

/** The endpoint with which a container is created, by network. The Engine API before 1.44 takes only one. */
export function firstEndpoint(cluster: string, container: DesiredContainer) {
  const { spec, oneOff } = container;
  const [first] = containerEndpoints(container, cluster);
  if (!first) return {};
  const aliases = [...(first.aliases ?? []), ...(servesNames(spec.env) && !oneOff ? [BALANCERS_ALIAS] : [])];
  const links = [...(first.links ?? []), ...(first.network === cluster ? serviceLinks(spec) : [])];
  return {
    [first.network]: endpointOptions({
      ...first,
      ...(aliases.length > 0 && { aliases }),
      ...(links.length > 0 && { links }),
    }),
  };
}

/**
 * A link is a DNS alias that only this container sees. Docker resolves its target at query time, in the link's network,
 * and before it looks for the name in any other.
 */
function serviceLinks({
  initialServiceNames,
  serviceNames = initialServiceNames,
  ownNames = [],
}: Spec): string[] {
  return (
    serviceNames?.map((name) => `${BALANCERS_ALIAS}:${name}`) ?? ownNames.map((name) => `${name}:${name}`)
  );
}
