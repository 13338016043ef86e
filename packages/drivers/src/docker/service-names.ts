/** The parts of a container's create options that let it make or serve calls by name. */
import { BALANCERS_ALIAS, type Environment, type Spec, servesNames } from '@rollcall/deploy';

/** The balancer's port for public HTTP. If it serves calls by name, port 80 is for those and must not be published. */
export function publicWebPort(env: Environment): string {
  return servesNames(env) ? '7880/tcp' : '80/tcp';
}

/** @param ports the container's published ports, such as `443/tcp` */
export function publishedPortsVariable(env: Environment, ports: readonly string[]): Environment {
  if (!servesNames(env)) return {};
  return { ROLLCALL_PUBLISHED_PORTS: [...new Set(ports.map((port) => Number.parseInt(port, 10)))].join(',') };
}

/** A container's endpoint in the cluster's network. */
export function clusterEndpoint(spec: Spec, aliases: readonly string[]) {
  return {
    Aliases: [...aliases, ...(servesNames(spec.env) ? [BALANCERS_ALIAS] : [])],
    ...serviceLinks(spec),
  };
}

/**
 * A link is a DNS alias that only this container sees. Docker resolves
 * its target at query time, so it follows the balancers as they are replaced.
 */
export function serviceLinks({ initialServiceNames, serviceNames = initialServiceNames }: Spec) {
  return serviceNames ? { Links: serviceNames.map((name) => `${BALANCERS_ALIAS}:${name}`) } : {};
}
