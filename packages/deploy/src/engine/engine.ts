import type { DockerVariables, ExecConnection } from '@rollcall/docker';
import type { ContainerState, DesiredContainer, Environment, HostPort } from '../model/container.ts';
import type { Endpoint } from '../model/endpoints.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import type { ContainerHook } from '../model/extra-settings.ts';
import type { GatewayPart } from '../model/gateway.ts';
import type { Mount } from '../model/mounts.ts';
import type { DesiredName } from '../model/name-holders.ts';
import type { NetworkDefinition } from '../model/network-settings.ts';
import type { ContainerFiles } from './container-files.ts';
import type { HostFiles } from './host-files.ts';
import type { ImageStore } from './image-store.ts';
import type { Processes } from './processes.ts';
import type { VolumeStore } from './volume-store.ts';

/** The properties of an engine that decide whether containers see the addresses of their clients. */
export interface EnginePlatform {
  readonly isDockerDesktop: boolean;
  readonly isRootless: boolean;
  /** Whether IPv6 ports are forwarded with NAT by default. Docker before 27 uses a proxy process instead. */
  readonly hasIpv6Nat: boolean;
}

export interface EngineNetwork {
  readonly id: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** As the engine reports it, with its defaults. */
  readonly definition?: NetworkDefinition;
}

export interface ContainerLife {
  readonly state: ContainerState;
  readonly createdAt: Date;
  /** The exit code of the last run; 0 if it never ran. */
  readonly exitCode: number;
  readonly outOfMemory: boolean;
  /** Why the engine's last attempt to start it failed. */
  readonly startError?: string;
  /** What the scheduler reports about a task that is not running. */
  readonly taskStatus?: string;
  /** How often the engine has restarted it automatically. */
  readonly restarts: number;
  /** As for `docker run --restart`. */
  readonly restartPolicy?: string;
  readonly startedAt: Date | undefined;
  /** Undefined if it has never exited. */
  readonly endedAt: Date | undefined;
}

/** A container's health check, and what the engine has concluded from it. */
export interface ContainerHealth {
  readonly status: 'starting' | 'healthy' | 'unhealthy';
  readonly command: readonly string[];
  readonly timeoutMs: number;
}

export interface ContainerCreation {
  readonly hostname: string;
  /** The environment, including the image's variables. */
  readonly env: Environment;
}

export interface ExecResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface FileForContainer {
  /** An absolute path. Missing directories are created. */
  readonly path: string;
  readonly content: string | Buffer;
  readonly mode: number;
  /** Numeric owner and group. */
  readonly owner: number;
  /** It defaults to the owner's ID. */
  readonly group?: number;
}

export interface LogOptions {
  /** Follow the log until the container exits. */
  readonly follow: boolean;
  /** The number of lines to return from the end of the log. */
  readonly tail: number | 'all';
  /** Return only this stream. The engine applies `tail` to both streams before it filters. */
  readonly stream?: 'stdout' | 'stderr';
  /** Begin each line with the engine's time. */
  readonly timestamps?: boolean;
  /** A time in ISO 8601. Lines from earlier seconds are skipped. */
  readonly since?: string;
  readonly signal?: AbortSignal;
}

export interface StdoutOptions extends Pick<LogOptions, 'follow' | 'signal' | 'since'> {
  /** As in `LogOptions`, so it also counts the lines of stderr. */
  readonly tail?: number;
}

export interface StdoutLine {
  /** The time of receipt in UTC with nine decimal places, so timestamps sort as strings. */
  readonly at: string;
  /** The line with its line ending, which the last line may lack. */
  readonly bytes: Buffer;
}

/**
 * The operations that Rollcall needs from a container engine.
 *
 * Every method throws `CliError`: `ENGINE_ABSENT` if the engine stops responding, and `ENGINE_FAILED` with the engine's
 * message if it rejects a request.
 */
export interface Engine extends ImageStore {
  /** The engine's address, as a value for DOCKER_HOST. */
  readonly host: string;
  /** The variables that make a child process use the same engine. */
  readonly variables: DockerVariables;
  /** Whether its published ports are ports of this machine. */
  readonly isLocal: boolean;
  readonly processes: Processes;

  readonly volumes: VolumeStore;
  readonly hostFiles: HostFiles;
  /** Without it, containers are removed regardless of what they have written. */
  readonly files?: ContainerFiles;
  /** Set if the engine stores the cluster's gossip key. Otherwise, only the containers have it. */
  gossipKey?(): Promise<string>;
  /**
   * Whether `create` can mount the runtime into a node whose image lacks it. Otherwise, such images are wrapped.
   *
   * @param source an image of Rollcall's. If the engine has it, this also tests that a program in a volume can run.
   */
  canMountRuntime?(source?: string): Promise<boolean>;
  /** The last step of `create` for such a node. It is idempotent. @param source the `runtime` of its spec */
  installRuntime?(id: string, source: string): Promise<void>;
  /** All but the kept ones, which `files` lists. */
  containers(): Promise<EngineContainer[]>;
  networks(): Promise<EngineNetwork[]>;
  network(name: string): Promise<EngineNetwork | undefined>;
  /** Returns a container's network mode: a network name, `host`, `none` or `container:ID`. */
  networkMode(id: string): Promise<string>;
  platform(): Promise<EnginePlatform>;
  /** Returns the number of CPUs available to containers. */
  processors(): Promise<number>;
  /** Whether ports can be published at an address; tries it with a temporary container. */
  canPublishAt(address: string, imageId: string): Promise<boolean>;
  /** Reads the host's IPv6 configuration with a temporary container of an image that has the runtime. */
  hostIpv6(imageId: string): Promise<HostIpv6>;
  /** Returns the names of the running containers in a network. */
  networkUsers(id: string): Promise<string[]>;
  createNetwork(
    name: string,
    labels: Readonly<Record<string, string>>,
    definition?: NetworkDefinition,
  ): Promise<void>;
  removeNetwork(id: string): Promise<void>;
  connect(network: string, containerId: string, endpoint?: Omit<Endpoint, 'network'>): Promise<void>;
  /** Does nothing if the network or the container no longer exists, or if they are not connected. */
  disconnect(network: string, containerId: string): Promise<void>;
  /** Returns a container's initial configuration; undefined if it no longer exists. */
  creation(id: string): Promise<ContainerCreation | undefined>;
  /** Returns a container's user as it was configured; empty for root. */
  userOf(id: string): Promise<string>;

  /**
   * Creates a container that is never started, to reserve its name.
   *
   * @param imageId an image that the container protects from removal
   * @returns its ID; undefined while another container has the name, or if that image is gone
   */
  reserve(
    name: string,
    labels: Readonly<Record<string, string>>,
    imageId?: string,
  ): Promise<string | undefined>;

  /** Creates a container of a cluster, and does not start it. @returns its ID */
  create(cluster: string, container: DesiredContainer): Promise<string>;
  /** Creates a port holder from the image of a balancer, and does not start it. @returns its ID */
  createPortHolder(cluster: string, port: HostPort, balancer: DesiredContainer): Promise<string>;
  /** The same for a name holder, in the first of its networks. */
  createNameHolder(cluster: string, name: DesiredName, balancer: DesiredContainer): Promise<string>;
  /** The same for a gateway or one of its links. */
  createGatewayPart(cluster: string, part: GatewayPart, balancer: DesiredContainer): Promise<string>;
  putFile(id: string, file: FileForContainer): Promise<void>;
  /** The size of a file in bytes, which costs far less than reading it; undefined as for `readFile`. */
  fileSize(id: string, path: string): Promise<number | undefined>;
  /** Reads a file from a container in any state; undefined if it is missing. Files on a tmpfs are not visible. */
  readFile(id: string, path: string): Promise<string | undefined>;
  /** Reads a binary file, like `readFile`. */
  readBytes(id: string, path: string): Promise<Buffer | undefined>;
  /** @throws CliError also `PORT_TAKEN` */
  start(id: string): Promise<void>;
  /** Stops a container and waits for it to drain. */
  stop(id: string): Promise<void>;
  /**
   * @param policy as for `docker run --restart`
   * @returns the previous policy; undefined if the container is gone
   */
  setRestartPolicy(id: string, policy: string): Promise<string | undefined>;
  rename(id: string, name: string): Promise<void>;
  /** Removes a container in any state, and keeps every volume that may hold data. It is idempotent. */
  remove(id: string): Promise<void>;
  /** Replaces a container that was never started with a copy that mounts these volumes. @returns the copy's ID */
  remount(id: string, volumes: readonly Mount[]): Promise<string>;
  /** Deletes a volume unless a container uses it. @returns whether it is gone */
  removeVolume(name: string): Promise<boolean>;
  life(id: string): Promise<ContainerLife>;
  /** In bytes, without the file cache that the kernel can drop; 0 for a container that is not running. */
  memoryUsage(id: string): Promise<number>;
  /** Adds its CPU time so far, at a time of the engine's clock. Undefined if it is not running, or out of reach. */
  usage?(id: string): Promise<Record<'at' | 'cpuMs' | 'memoryBytes', number> | undefined>;
  /** Undefined for a container that has no health check, or is gone. */
  health(id: string): Promise<ContainerHealth | undefined>;
  /** Starts a command with an open stdin, without a shell. Returns undefined if the container is not running. */
  openExec(id: string, command: readonly string[]): Promise<ExecConnection | undefined>;
  /** Runs a command to completion, without a shell. Returns undefined if the container is not running. */
  exec(
    id: string,
    command: readonly string[],
    options?: Omit<ContainerHook, 'command'>,
  ): Promise<ExecResult | undefined>;
  /** Streams the lines of stdout and stderr. */
  logs(id: string, options: LogOptions): AsyncIterable<string>;
  /** Streams complete lines of stdout, byte for byte. */
  stdout(id: string, options: StdoutOptions): AsyncIterable<StdoutLine>;
}

export interface HostIpv6 {
  /** Whether the host has an address of global scope, other than those of Docker's own bridges. */
  readonly hasAddress: boolean;
  /** The interfaces that lose their routes once forwarding is enabled: `rt6_purge_dflt_routers` in Linux. */
  readonly autoconfigured: readonly string[];
}
