/** The parts of the create options through which clients reach a balancer. */

import {
  addressOf,
  balancerName,
  boundAddresses,
  CLUSTER_LABEL,
  type DesiredContainer,
  type DesiredName,
  DNS_PORT,
  type Environment,
  HELD_PORTS_LABEL,
  HOLDER_SOCKETS,
  type HostPort,
  type ImageConfig,
  isLoopback,
  nameHolderLabels,
  nameHolderName,
  ownsPortHolders,
  PORT_LABEL,
  type Published,
  portHolderName,
  STAND_IN,
  socketsVolume,
  statsAddress,
  supportsPortHolders,
} from '@rollcall/deploy';
import { endpointOptions } from './endpoints.ts';
import { type LogConfig, logConfig } from './log-config.ts';
import { publicWebPort, publishedPortsVariable } from './service-names.ts';

const HTTPS_PORT = '443/tcp';
const HTTP3_PORT = '443/udp';
const STATS_PORT = '1936/tcp';
/** No app is expected on this port, in case a holder gets the address of a node that was just removed. */
const HOLDER_PORT = 7848;
/** SELinux only lets containers with the same level connect to each other's Unix sockets. Other hosts ignore this. */
const SHARED_LEVEL = ['label=level:s0:c737,c738'];

/** Maps container ports, such as `443/tcp`, to ports of the host. */
type Ports = Readonly<Record<string, HostPort>>;

/** Whether the balancers serve DNS-01 challenges, which requires the host's port 53. */
export function servesDns(env: Environment): boolean {
  return isOn(env['ROLLCALL_ACME_DNS']);
}

function isOn(value: string | undefined): boolean {
  return value?.trim().toLowerCase() === 'on';
}

/**
 * The ports that a container publishes itself, and what it needs to use port holders. Only balancers have any.
 *
 * @param canBind whether it can publish at one address. A Swarm task publishes at all.
 */
export function portOptions(
  cluster: string,
  container: DesiredContainer,
  image: ImageConfig,
  canBind = false,
) {
  const { env, published, sharedPorts } = container.spec;
  // A dashboard at loopback has no visitors, so a short gap does not justify a container.
  const isPrivate = canBind && published !== undefined && isLoopback(statsAddress(published));
  const tcp = published ? { ...clientPorts(published, env), ...(!isPrivate && statsPort(published)) } : {};
  const isOwner = supportsPortHolders(image) && ownsPortHolders(container);
  const shared = supportsPortHolders(image) && sharedPorts ? clientPorts(sharedPorts, env) : {};
  const held = Object.entries(isOwner ? tcp : shared);
  const unshared = published
    ? { ...(isPrivate && statsPort(published)), ...unshareablePorts(published, container) }
    : {};
  const own = { ...(!isOwner && tcp), ...(container.node !== STAND_IN && unshared) };
  const heldPorts = held.map(([target, port]) => `${Number.parseInt(target, 10)}=${addressOf(port)}`);
  return {
    bindings: bindings(own),
    variables: {
      ...publishedPortsVariable(env, Object.keys({ ...tcp, ...shared, ...unshared })),
      ...(held.length > 0 && { ROLLCALL_HELD_PORTS: heldPorts.join(',') }),
    },
    labels:
      held.length > 0 && isOwner ? { [HELD_PORTS_LABEL]: Object.values(tcp).map(addressOf).join(',') } : {},
    volumes: held.length > 0 ? [socketsMount(cluster)] : [],
    hostOptions: held.length > 0 ? { SecurityOpt: SHARED_LEVEL } : {},
  };
}

/** The Engine API's options for a port holder, without its image. */
export function portHolderOptions(cluster: string, port: HostPort, log: LogConfig) {
  const target = `${HOLDER_PORT}/tcp`;
  const common = holderOptions(cluster, [String(HOLDER_PORT), `${HOLDER_SOCKETS}/${addressOf(port)}`], log);
  return {
    ...common,
    name: portHolderName(cluster, port),
    Labels: { [CLUSTER_LABEL]: cluster, [PORT_LABEL]: addressOf(port) },
    ExposedPorts: { [target]: {} },
    HostConfig: { ...common.HostConfig, NetworkMode: cluster, PortBindings: bindings({ [target]: port }) },
  };
}

/** The same for a name holder. */
export function nameHolderOptions(cluster: string, name: DesiredName, log: LogConfig) {
  const { service, ports, endpoints } = name;
  const [first = { network: cluster }] = endpoints;
  const common = holderOptions(cluster, ['--name', `${HOLDER_SOCKETS}/name.${service}`, ...ports], log);
  return {
    ...common,
    name: nameHolderName(cluster, service),
    Labels: nameHolderLabels(cluster, name),
    HostConfig: {
      ...common.HostConfig,
      NetworkMode: first.network,
      Sysctls: { 'net.ipv4.ip_unprivileged_port_start': '0' },
    },
    NetworkingConfig: { EndpointsConfig: { [first.network]: endpointOptions(first) } },
  };
}

export function holderOptions(cluster: string, args: readonly string[], log: LogConfig) {
  return {
    Entrypoint: ['/opt/rollcall/bin/hold-port', ...args],
    Cmd: [],
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      RestartPolicy: { Name: 'unless-stopped' },
      Binds: [socketsMount(cluster)],
      LogConfig: logConfig(log),
      CapDrop: ['ALL'],
      SecurityOpt: SHARED_LEVEL,
    },
  };
}

function socketsMount(cluster: string): string {
  return `${socketsVolume(cluster)}:${HOLDER_SOCKETS}`;
}

function clientPorts({ bind: address, http, https, tcp = {} }: Published, env: Environment): Ports {
  return {
    ...Object.fromEntries(Object.entries(tcp).map(([target, port]) => [`${target}/tcp`, { address, port }])),
    [publicWebPort(env)]: { address, port: http },
    ...(https !== undefined && { [HTTPS_PORT]: { address, port: https } }),
  };
}

function statsPort(published: Published): Ports {
  return { [STATS_PORT]: { address: statsAddress(published), port: published.stats } };
}

/** Two balancers cannot share the state of a UDP flow. Only the first gets port 53, which cannot be remapped. */
function unshareablePorts(
  { bind: address, https }: Published,
  { node, spec: { env } }: DesiredContainer,
): Ports {
  const dns = { address, port: DNS_PORT };
  return {
    ...(https !== undefined && isOn(env['ROLLCALL_QUIC']) && { [HTTP3_PORT]: { address, port: https } }),
    ...(node === balancerName(0) && servesDns(env) && { '53/udp': dns, '53/tcp': dns }),
  };
}

function bindings(ports: Ports) {
  return Object.fromEntries(
    Object.entries(ports).map(([target, { address, port }]) => [
      target,
      boundAddresses(address).map((HostIp) => ({ HostIp, HostPort: String(port) })),
    ]),
  );
}
