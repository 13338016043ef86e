import {
  CERTIFICATE_STORE,
  containerLabels,
  containerName,
  type DesiredContainer,
  type Environment,
  entrypointOf,
  type Published,
  plainAliases,
  type RunSettings,
  type Spec,
  shortId,
  stopSeconds,
} from '@rollcall/deploy';
import { settings } from '@rollcall/handler';
import { commandVariables, dropsCmd } from './app-command.ts';
import { portOptions } from './balancer-ports.ts';
import type { ContainerDefaults } from './container-defaults.ts';
import { extraHostOptions, extraOptions, plainOptions } from './extra-options.ts';
import { logConfig } from './log-config.ts';
import { mounts } from './mounts.ts';
import { clusterEndpoint } from './service-names.ts';

/**
 * The Engine API's options for a container of a cluster, without its image.
 *
 * @throws CliError `IMAGE_UNFIT`
 */
export function createOptions(cluster: string, container: DesiredContainer, defaults: ContainerDefaults) {
  const { node, spec } = container;
  const { env, published } = spec;
  const ports = portOptions(cluster, container, defaults.image);
  const volumes = [
    ...Object.values({ ...spec.volumes, ...container.inheritedVolumes }),
    ...certificateMounts(cluster, published),
    ...ports.volumes,
  ];
  const { Volumes, Binds, Tmpfs } = mounts(volumes, spec, defaults.writableDirectories);
  const plain = container.role === 'plain' ? plainOptions(spec) : undefined;
  const hasApp = container.role === 'backend' && !spec.app;
  const variables = {
    ...(hasApp && releaseVariable(container)),
    ...env,
    ...(!plain && serviceVariables(spec)),
    ...httpsVariables(published),
    ...ports.variables,
    ...(hasApp && commandVariables(spec, defaults.image)),
  };
  // The names that nodes join through when ROLLCALL_JOIN is not set.
  const Aliases = plain ? plainAliases(spec) : [...settings.join.fallback, node];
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
      NetworkMode: spec.app ? `container:${spec.app.name}` : cluster,
      PortBindings: ports.bindings,
      RestartPolicy: { Name: 'unless-stopped' },
      Binds,
      Tmpfs,
      LogConfig: logConfig(defaults.log, spec.logOptions, spec.extras?.logDriver),
      ...hostSettings(spec),
      ...ports.hostOptions,
      ...extraHostOptions(spec.extras),
      ...plain?.hostOptions,
      // HAProxy listens on port 80 without being root. Docker allows that by default, but Podman does not.
      ...(container.role === 'balancer' && { Sysctls: { 'net.ipv4.ip_unprivileged_port_start': '0' } }),
    },
    // The engine rejects a host name and aliases for a container that shares another's network.
    ...(!spec.app && {
      Hostname: node,
      NetworkingConfig: { EndpointsConfig: { [cluster]: clusterEndpoint(spec, Aliases) } },
    }),
    ...extraOptions(spec.extras),
    ...plain?.options,
  };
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
