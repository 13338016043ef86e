/**
 * A name holder is a small container that has the name and the aliases of a service with nodes. Like a port holder, it
 * passes its sockets to the balancers, so its address outlives both them and the nodes. See docs/internals/balancer.md.
 */
import type { ContainerState, Environment, Spec } from './container.ts';
import { type Endpoint, serviceEndpoints } from './endpoints.ts';
import type { EngineContainer } from './engine-container.ts';
import { CliError } from './errors.ts';
import { CLUSTER_LABEL } from './labels.ts';
import { NO_PORT } from './service-variables.ts';

/** Balancer images that can use name holders have this label, and their containers inherit it. */
export const NAME_HOLDERS_LABEL = 'rollcall.name-holders';
/** The label of a name holder. Its value is the service. */
const NAME_LABEL = 'rollcall.name';
const ADDRESSING_LABEL = 'rollcall.addressing';
/** The TCP ports of a node besides ROLLCALL_PORT, separated by commas. */
export const OTHER_PORTS = 'X_ROLLCALL_PORTS';

export interface DesiredName {
  readonly service: string;
  readonly endpoints: readonly Endpoint[];
  /** Callers queue at these until a balancer takes over. The holder opens later ones when a balancer requests them. */
  readonly ports: readonly string[];
}

export interface NameHolder {
  readonly id: string;
  readonly service: string;
  readonly state: ContainerState;
  readonly networks: readonly string[];
  readonly addressing: string | undefined;
}

export function supportsNameHolders(labels: Environment | null | undefined): boolean {
  return labels?.[NAME_HOLDERS_LABEL] === 'supported';
}

/** @param spec of a node. A worker has no name, and neither has a service from outside the app file. */
export function desiredName(spec: Spec, cluster: string): DesiredName | undefined {
  const { service, isFromFile, env } = spec;
  const port = env['ROLLCALL_PORT'];
  if (service === undefined || !isFromFile || port === NO_PORT) return undefined;
  const ports = new Set(['80', port, env[OTHER_PORTS]].join().match(/\d+/g));
  return { service, endpoints: serviceEndpoints(spec, cluster), ports: [...ports] };
}

/**
 * The aliases and static addresses, which the engine cannot change in place. If they are the same in every network, the
 * networks are left out, so that a holder can join another and keep its addresses.
 */
export function addressingOf({ endpoints }: DesiredName): string {
  const all = endpoints.map(({ aliases = [], ipv4, ipv6 }) =>
    [aliases.toSorted(), ipv4, ipv6].join(' ').trim(),
  );
  if (new Set(all).size === 1) return all[0] ?? '';
  return endpoints.map(({ network }, index) => `${network}=${all[index]}`).join(';');
}

export function nameHolderName(cluster: string, service: string): string {
  return `rollcall.name.${cluster}.${service}`;
}

export function nameHolderLabels(cluster: string, name: DesiredName): Environment {
  return { [CLUSTER_LABEL]: cluster, [NAME_LABEL]: name.service, [ADDRESSING_LABEL]: addressingOf(name) };
}

/** Undefined for anything but a name holder. */
export function asNameHolder({
  id,
  state,
  networks,
  labels,
}: Pick<EngineContainer, 'id' | 'state' | 'networks' | 'labels'>): NameHolder | undefined {
  const service = labels[NAME_LABEL];
  return service ? { id, service, state, networks, addressing: labels[ADDRESSING_LABEL] } : undefined;
}

export function nameHolders({
  name,
  all,
}: {
  readonly name: string;
  readonly all: readonly EngineContainer[];
}): NameHolder[] {
  return all
    .filter(({ labels }) => labels[CLUSTER_LABEL] === name)
    .flatMap((each) => asNameHolder(each) ?? []);
}

export function tooOldForNames(image: string): CliError {
  return new CliError('IMAGE_UNFIT', `the image "${image}" is too old for this app's name holders`, {
    advice: 'Rebuild it from a current rollcall/haproxy.',
  });
}
