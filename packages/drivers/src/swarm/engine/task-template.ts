/** Translates the options of a container into those of a Swarm service, so that a node is the same in both. */
import { randomBytes } from 'node:crypto';
import {
  containerEndpoints,
  type DesiredContainer,
  type Environment,
  type ImageConfig,
  isReadOnlyVolume,
  sharedLabels,
  volumeSource,
  volumeTarget,
} from '@rollcall/deploy';
import type { nameHolderOptions, portHolderOptions } from '../../docker/balancer-ports.ts';
import type { createOptions } from '../../docker/create-options.ts';
import type { gatewayPartOptions } from '../../docker/gateway-options.ts';
import { NS_PER_SECOND, type SecretReference, type TaskTemplate } from './objects.ts';
import { customCheck, taskHealthcheck } from './task-health.ts';
import { ID_LENGTH, IMAGE_LABEL, PREFIX_LABEL, REVISION_LABEL } from './tasks.ts';

const RESTART_POLICY = { Condition: 'any', Delay: NS_PER_SECOND };

export interface NodeTemplateInputs {
  readonly cluster: string;
  readonly container: DesiredContainer;
  readonly options: ReturnType<typeof createOptions>;
  /** The name by which the hosts find the image. */
  readonly image: string;
  readonly imageConfig: ImageConfig;
  readonly secrets: readonly SecretReference[];
  /** The directories that hold only secrets, and hide the image's content. */
  readonly directories: readonly string[];
  /** Variables, volumes and network aliases in addition to the container's. */
  readonly env: Environment;
  readonly volumes: readonly string[];
  readonly aliases: readonly string[];
}

export function nodeTemplate(inputs: NodeTemplateInputs): TaskTemplate {
  const { cluster, container, options, image, imageConfig, secrets, env, volumes, aliases } = inputs;
  const { node: prefix, spec, imageId } = container;
  const { extras = {} } = spec;
  const { HostConfig: host } = options;
  const variables = [
    // These name a container, but a task gets its name from Swarm.
    ...options.Env.filter(
      (each) => each !== `ROLLCALL_NODE=${prefix}` && each !== `HOSTNAME=${prefix}.${cluster}`,
    ),
    ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
  ];
  const hiding = Object.fromEntries(inputs.directories.map((path) => [path, 'mode=755']));
  const tmpfs = {
    ...hiding,
    ...host.Tmpfs,
    ...(spec.shmSize && { '/dev/shm': `size=${spec.shmSize},mode=1777` }),
  };
  const ownAliases = options.NetworkingConfig?.EndpointsConfig[cluster]?.Aliases ?? [];
  return {
    ContainerSpec: {
      Image: image,
      Hostname: `${prefix}-{{printf "%.${ID_LENGTH}s" .Task.ID}}`,
      Labels: {
        ...spec.labels,
        ...sharedLabels(cluster, container),
        [PREFIX_LABEL]: prefix,
        [IMAGE_LABEL]: imageId,
        [REVISION_LABEL]: newRevision(),
      },
      Env: variables.map(literal),
      Command: options.Entrypoint,
      User: spec.user,
      Groups: extras.groups,
      Dir: extras.workingDirectory,
      ReadOnly: spec.readOnly,
      Mounts: [...[...host.Binds, ...volumes].map(volumeMount), ...Object.entries(tmpfs).map(tmpfsMount)],
      Secrets: secrets,
      Hosts: Object.entries(spec.hosts ?? {}).flatMap(([name, all]) => all.map((each) => `${each} ${name}`)),
      DNSConfig: (extras.dnsServers || extras.hostConfig) && {
        Nameservers: extras.dnsServers,
        Search: extras.hostConfig?.['DnsSearch'],
        Options: extras.hostConfig?.['DnsOptions'],
      },
      OpenStdin: options.OpenStdin,
      Sysctls: host.Sysctls,
      CapabilityAdd: host.CapAdd,
      CapabilityDrop: host.CapDrop,
      Ulimits: host.Ulimits,
      Privileges: privileges(host.SecurityOpt),
      Healthcheck: taskHealthcheck(container.role === 'backend' ? customCheck(spec, imageConfig) : undefined),
      StopGracePeriod: options.StopTimeout * NS_PER_SECOND,
    },
    Resources: {
      Limits: { MemoryBytes: host.Memory, NanoCPUs: host.NanoCpus, Pids: Math.max(0, extras.pidsLimit ?? 0) },
      Reservations: { MemoryBytes: extras.memoryReservation },
    },
    // The prefix is not an alias, because it is also the name by which others call the service through the balancers.
    Networks: [
      { Target: cluster, Aliases: [...ownAliases.filter((each) => each !== prefix), ...aliases] },
      ...containerEndpoints(container, cluster)
        .slice(1)
        .filter(() => extras.networks)
        .map((each) => ({ Target: each.network, Aliases: each.aliases, DriverOpts: each.options })),
    ],
    LogDriver: { Name: host.LogConfig.Type, Options: host.LogConfig.Config },
    RestartPolicy: RESTART_POLICY,
  };
}

/** The template has no networks, because a port holder only needs the host's. */
export function holderTemplate(
  options: ReturnType<typeof portHolderOptions | typeof nameHolderOptions | typeof gatewayPartOptions>,
  image: string,
): TaskTemplate {
  const { Entrypoint, Labels, Healthcheck, HostConfig: host } = options;
  return {
    ContainerSpec: {
      Image: image,
      Command: Entrypoint,
      Labels: { ...Labels, [REVISION_LABEL]: newRevision() },
      Mounts: host.Binds.map(volumeMount),
      ...('Sysctls' in host && { Sysctls: host.Sysctls }),
      CapabilityDrop: host.CapDrop,
      Privileges: privileges(host.SecurityOpt),
      Healthcheck,
    },
    LogDriver: { Name: host.LogConfig.Type, Options: host.LogConfig.Config },
    RestartPolicy: RESTART_POLICY,
  };
}

/** Host mode bypasses the routing mesh, which would hide the addresses of clients. */
export function endpointPorts(bindings: Readonly<Record<string, readonly { readonly HostPort: string }[]>>) {
  return Object.entries(bindings).map(([target, [binding]]) => ({
    Protocol: target.split('/')[1],
    TargetPort: Number.parseInt(target, 10),
    PublishedPort: Number(binding?.HostPort),
    PublishMode: 'host',
  }));
}

/** Returns the same template as a new revision, which makes Swarm replace every task. */
export function revised(template: TaskTemplate): TaskTemplate {
  const { ContainerSpec: container } = template;
  const Labels = { ...container.Labels, [REVISION_LABEL]: newRevision() };
  return { ...template, ContainerSpec: { ...container, Labels } };
}

function newRevision(): string {
  return randomBytes(8).toString('hex');
}

/** Swarm evaluates variables and mounts as Go templates. */
function literal(text: string): string {
  return text.replaceAll('{{', '{{"{{"}}');
}

function volumeMount(volume: string) {
  const source = volumeSource(volume) ?? '';
  return {
    Type: source.startsWith('/') ? 'bind' : 'volume',
    Source: literal(source),
    Target: literal(volumeTarget(volume)),
    ReadOnly: isReadOnlyVolume(volume),
  };
}

function tmpfsMount([path, options]: readonly [string, string]) {
  const [, size = '0', unit = ''] = /\bsize=(\d+)([kmg]?)/i.exec(options) ?? [];
  const [, mode = '1777'] = /\bmode=([0-7]+)/i.exec(options) ?? [];
  const SizeBytes = Number(size) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
  return {
    Type: 'tmpfs',
    Target: literal(path),
    TmpfsOptions: { SizeBytes, Mode: Number.parseInt(mode, 8) },
  };
}

function privileges(securityOptions: readonly string[] = []) {
  const [, Level] = /^label=level:(.+)$/m.exec(securityOptions.join('\n')) ?? [];
  return Level === undefined ? undefined : { SELinuxContext: { Level } };
}
