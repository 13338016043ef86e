import {
  CERTIFICATE_STORE,
  containerLabels,
  containerName,
  type DesiredContainer,
  type Environment,
  entrypointOf,
  hostConfigWith,
  isNamedWorker,
  type Published,
  type RunSettings,
  type Spec,
  scheduleMounts,
  shortId,
  stopSeconds,
  variablesOf,
} from '@rollcall/deploy';
import { statsMounts } from '@rollcall/deploy/internal';
import { signalForS6 } from '../images/wrap/wrap-recipe.ts';
import { commandVariables, dropsCmd } from './app-command.ts';
import { portOptions } from './balancer-ports.ts';
import type { ContainerDefaults } from './container-defaults.ts';
import { extraHostOptions, extraOptions, plainOptions } from './extra-options.ts';
import { logConfig } from './log-config.ts';
import { mounts } from './mounts.ts';
import { firstEndpoint } from './service-names.ts';

/**
 * The Engine API's options for a container of a cluster, without its image.
 *
 * @throws CliError `IMAGE_UNFIT`
 */
export function createOptions(
  cluster: string,
  container: DesiredContainer,
  defaults: ContainerDefaults,
  canBind = false,
) {
  const { node, spec } = container;
  const { env, published } = spec;
  const ports = portOptions(cluster, container, defaults.image, canBind);
  const volumes = [
    ...Object.values({ ...spec.volumes, ...container.inheritedVolumes }),
    ...certificateMounts(cluster, published),
    ...scheduleMounts(cluster, container),
    ...statsMounts(cluster, container, defaults.image),
    ...ports.volumes,
  ];
  const { Volumes, Binds, Tmpfs } = mounts(volumes, spec, defaults);
  const plain = container.role === 'plain' ? plainOptions(container) : undefined;
  const hasApp = container.role === 'backend' && !spec.app;
  const Hostname = hostnameOf(container);
  const variables = {
    ...(hasApp && Hostname !== node && { ROLLCALL_NODE: node }),
    ...(hasApp && spec.extras?.stopSignal && { X_ROLLCALL_STOP_SIGNAL: signalForS6(spec.extras.stopSignal) }),
    ...(hasApp && releaseVariable(container)),
    ...container.deployVariables,
    ...(hasApp && !('HOSTNAME' in variablesOf(defaults.image)) && hostnameVariable(cluster, container)),
    ...env,
    ...(!plain && serviceVariables(spec)),
    ...httpsVariables(published),
    ...ports.variables,
    ...(hasApp && commandVariables(spec, defaults.image)),
  };
  const EndpointsConfig = firstEndpoint(cluster, container);
  const [network] = Object.keys(EndpointsConfig);
  return {
    name: containerName(cluster, node),
    Env: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    // An explicit entrypoint keeps the container from inheriting the CMD, which would run instead of the node.
    ...(hasApp && dropsCmd(spec, defaults.image) && { Entrypoint: entrypointOf(defaults.image) }),
    ...(spec.user !== undefined && { User: spec.user }),
    Labels: { ...spec.labels, ...containerLabels(cluster, container), ...ports.labels },
    Volumes,
    StopTimeout: stopSeconds(env),
    ExposedPorts: Object.fromEntries(Object.keys(ports.bindings).map((port) => [port, {}])),
    HostConfig: {
      NetworkMode: spec.app ? `container:${spec.app.name}` : network,
      PortBindings: ports.bindings,
      RestartPolicy: { Name: 'unless-stopped' },
      Binds,
      Tmpfs,
      LogConfig: logConfig(defaults.log, spec.logOptions, spec.extras?.logDriver),
      ...hostSettings(spec),
      ...ports.hostOptions,
      ...extraHostOptions(spec.extras),
      ...plain?.hostOptions,
      ...hostConfigWith(container.peers ?? {}, spec),
      // HAProxy listens on port 80 without being root. Docker allows that by default, but Podman does not.
      ...(container.role === 'balancer' && { Sysctls: { 'net.ipv4.ip_unprivileged_port_start': '0' } }),
    },
    ...(Hostname !== undefined && { Hostname }),
    ...(network !== undefined && { NetworkingConfig: { EndpointsConfig } }),
    ...extraOptions(spec.extras),
    ...plain?.options,
  };
}

/** Undefined for a container that has the name of the host or of another container. */
function hostnameOf({ node, role, spec, oneOff }: DesiredContainer): string | undefined {
  const { hostname, replicated, hostConfig = {} } = spec.extras ?? {};
  const mode = String(hostConfig['NetworkMode']);
  if (spec.app || mode.includes(':') || hostConfig['UTSMode']) return undefined;
  if (mode === 'host' || (mode === 'none' && oneOff && hostname)) return hostname;
  // Docker resolves a host name to its container, which would then receive calls that are meant for the service.
  if (oneOff || (role !== 'plain' && !isNamedWorker(spec))) return node;
  // Some databases store data under their host name, so it does not change with the container.
  return hostname ?? (role === 'plain' && !replicated ? spec.service : node);
}

/**
 * Servers such as that of Next.js listen on $HOSTNAME, which would resolve to the address in any of a node's networks.
 * Docker resolves NAME.NETWORK only in that network.
 */
function hostnameVariable(cluster: string, { node, spec, oneOff }: DesiredContainer): Environment {
  return spec.extras?.networks && !oneOff && !isNamedWorker(spec) ? { HOSTNAME: `${node}.${cluster}` } : {};
}

function hostSettings({ memory, cpus, shmSize, readOnly, hosts, capabilities, ulimits }: RunSettings) {
  const capabilitiesTo = (change: 'add' | 'drop') =>
    Object.keys(capabilities ?? {}).filter((name) => capabilities?.[name] === change);
  return {
    ...(memory !== undefined && { Memory: memory }),
    ...(cpus !== undefined && { NanoCpus: Math.round(cpus * 1e9) }),
    ...(shmSize !== undefined && { ShmSize: shmSize }),
    ...(readOnly && { ReadonlyRootfs: true }),
    ...(hosts && {
      ExtraHosts: Object.entries(hosts).flatMap(([host, addresses]) =>
        addresses.map((address) => `${host}:${address}`),
      ),
    }),
    ...(capabilities && { CapAdd: capabilitiesTo('add'), CapDrop: capabilitiesTo('drop') }),
    ...(ulimits && {
      Ulimits: Object.entries(ulimits).map(([Name, { soft, hard }]) => ({ Name, Soft: soft, Hard: hard })),
    }),
  };
}

function serviceVariables({ service, routes }: Spec): Environment {
  return {
    ...(service !== undefined && { ROLLCALL_SERVICE: service }),
    ...(routes && { ROLLCALL_ROUTE: routes.join(',') }),
  };
}

/** The value includes the image ID, because a spec may have no release number. */
function releaseVariable({ spec, imageId }: DesiredContainer): Environment {
  const image = shortId(imageId);
  return { X_ROLLCALL_RELEASE: spec.release === undefined ? image : `${spec.release}-${image}` };
}

function httpsVariables(published: Published | undefined): Environment {
  if (published?.https === undefined) return {};
  return { ROLLCALL_HTTPS: 'on', ROLLCALL_HTTPS_PORT: String(published.https) };
}

/**
 * All balancers of a cluster share this volume. It outlives them, because CAs limit how often they issue a certificate.
 */
function certificateMounts(cluster: string, published: Published | undefined): string[] {
  return published?.https === undefined ? [] : [`${certificatesVolume(cluster)}:${CERTIFICATE_STORE}`];
}

export function certificatesVolume(cluster: string): string {
  return `${cluster}-certificates`;
}
