import type { ArchiveFiles } from '@rollcall/docker';
import type { Docker } from '@rollcall/engine';

export interface ContainerOptions {
  readonly image: string;
  /** Unique on the engine. Default: a random name. */
  readonly name?: string;
  readonly hostname?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly cmd?: readonly string[];
  /**
   * A name from `stage.network()`, or `container:ID` for the network of another container. Default: the engine's
   * bridge.
   */
  readonly network?: string;
  /** The container's aliases in `network`. */
  readonly aliases?: readonly string[];
  /** The address of a DNS server for names outside of `network`. Default: the engine's. */
  readonly dns?: string;
  /** TCP ports in the container, each published on a free port of 127.0.0.1. */
  readonly ports?: readonly number[];
  readonly readOnly?: boolean;
  /** Maps paths to mount options, such as `mode=1777,size=1m`. */
  readonly tmpfs?: Readonly<Record<string, string>>;
  /** Paths of the engine's host, as `SOURCE:TARGET`. */
  readonly binds?: readonly string[];
  /** `uid[:gid]` or a name that the image knows. */
  readonly user?: string;
  /** Files to write before the container starts. The engine rejects this in combination with `readOnly`. */
  readonly files?: ArchiveFiles;
  /** The memory limit in bytes. */
  readonly memory?: number;
  readonly capAdd?: readonly string[];
  readonly capDrop?: readonly string[];
  readonly securityOptions?: readonly string[];
  /**
   * Grants root privileges on the host, for example to run a nested engine. Unlike `docker run --privileged`,
   * it omits CAP_SYS_RESOURCE, which a host that is itself a container often lacks.
   */
  readonly privileged?: boolean;
  /** Maps a name such as `nofile` to the value of both its soft and hard limit, or to each. */
  readonly ulimits?: Readonly<Record<string, number | { readonly soft: number; readonly hard: number }>>;
  readonly labels?: Readonly<Record<string, string>>;
  /** How often the image's health check runs. Default: the image's interval. */
  readonly healthCheck?: { readonly everySeconds: number } | 'never';
  /** Keeps stdin open for `attach()` until the client disconnects. This also disables the container's log. */
  readonly attachable?: boolean;
  /** Allocates a terminal, like `docker run --tty`. `logs()` does not support this. */
  readonly tty?: boolean;
}

const PRIVILEGED = {
  CapAdd: ['ALL'],
  CapDrop: ['SYS_RESOURCE'],
  SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined', 'label=disable'],
  MaskedPaths: [],
  ReadonlyPaths: [],
  DeviceCgroupRules: ['a *:* rwm'],
};

/** The options for the Engine API, with the stage's labels. */
export function createOptions(
  options: ContainerOptions,
  labels: Readonly<Record<string, string>>,
): Parameters<Docker['createContainer']>[0] {
  const ports = (options.ports ?? []).map((port) => `${port}/tcp`);
  const { name, hostname, cmd, user, network, healthCheck } = options;
  return {
    Image: options.image,
    ...(name !== undefined && { name }),
    ...(hostname !== undefined && { Hostname: hostname }),
    ...(options.entrypoint && { Entrypoint: [...options.entrypoint] }),
    ...(cmd !== undefined && { Cmd: [...cmd] }),
    ...(user !== undefined && { User: user }),
    ...(healthCheck !== undefined && {
      Healthcheck:
        healthCheck === 'never' ? { Test: ['NONE'] } : { Interval: healthCheck.everySeconds * 1e9 },
    }),
    Tty: options.tty ?? false,
    ...(options.attachable && { OpenStdin: true, StdinOnce: true }),
    Env: Object.entries(options.env ?? {}).map(([variable, value]) => `${variable}=${value}`),
    Labels: { ...options.labels, ...labels },
    ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])),
    HostConfig: {
      PortBindings: Object.fromEntries(ports.map((port) => [port, [{ HostIp: '127.0.0.1', HostPort: '' }]])),
      ReadonlyRootfs: options.readOnly ?? false,
      Tmpfs: { ...options.tmpfs },
      Binds: [...(options.binds ?? [])],
      Memory: options.memory ?? 0,
      CapAdd: [...(options.capAdd ?? [])],
      CapDrop: [...(options.capDrop ?? [])],
      SecurityOpt: [...(options.securityOptions ?? [])],
      ...(options.privileged && PRIVILEGED),
      Ulimits: Object.entries(options.ulimits ?? {}).map(([Name, limit]) => ({
        Name,
        Soft: typeof limit === 'number' ? limit : limit.soft,
        Hard: typeof limit === 'number' ? limit : limit.hard,
      })),
      ...(options.attachable && { LogConfig: { Type: 'none', Config: {} } }),
      ...(network !== undefined && { NetworkMode: network }),
      ...(options.dns !== undefined && { Dns: [options.dns] }),
    },
    // The engine rejects aliases for a container that shares another container's network.
    ...(network !== undefined &&
      !network.startsWith('container:') && {
        NetworkingConfig: { EndpointsConfig: { [network]: { Aliases: [...(options.aliases ?? [])] } } },
      }),
  };
}
