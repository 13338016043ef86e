import { posix } from 'node:path';
import {
  CliError,
  type ContainerCreation,
  type ContainerHealth,
  type ContainerHook,
  type ContainerLife,
  type DesiredContainer,
  type DesiredName,
  type Endpoint,
  type Engine,
  type EngineContainer,
  type EngineNetwork,
  type EnginePlatform,
  type ExecResult,
  type FileForContainer,
  type GatewayPart,
  type HostIpv6,
  type HostPort,
  type LogOptions,
  type Mount,
  msg,
  type NetworkDefinition,
  parsePlatform,
  type StdoutLine,
  type StdoutOptions,
  suggest,
  variablesOf,
} from '@rollcall/deploy';
import { findRuntimeSource, isKept, PIN_IMAGE_LABEL, withoutRuntime } from '@rollcall/deploy/internal';
import {
  archiveOf,
  type Docker,
  type DockerVariables,
  type ExecConnection,
  entriesOf,
  execIn,
  hasBuildKit,
  openExec,
  statusOf,
} from '@rollcall/docker';
import { nameHolderOptions, portHolderOptions } from './balancer-ports.ts';
import { type ContainerDefaults, readContainerDefaults } from './container-defaults.ts';
import { containerOptions } from './container-options.ts';
import { createNetwork } from './create-network.ts';
import type { FindContainer } from './docker-container-files.ts';
import { DockerContainerFiles } from './docker-container-files.ts';
import { DockerHostFiles } from './docker-host-files.ts';
import { DockerImageStore } from './docker-image-store.ts';
import { containerLog, logLines, timedStdout } from './docker-logs.ts';
import { DockerProcesses } from './docker-processes.ts';
import { DockerVolumeStore } from './docker-volume-store.ts';
import { asNetwork, endpointOptions } from './endpoints.ts';
import { engineError, isNotRunning } from './engine-error.ts';
import { gatewayPartOptions } from './gateway-options.ts';
import { readHostIpv6 } from './host-ipv6.ts';
import { asContainer, asHealth, asLife, asUsage, disposableVolumes } from './inspection.ts';
import { mountedOptions } from './mounted-runtime.ts';
import { statPath } from './path-stat.ts';
import { withVolumes } from './remount.ts';
import { updateRestartPolicy } from './restart-policy.ts';
import { RuntimeInstaller } from './runtime-installer.ts';
import { subpathMounts } from './subpaths.ts';

/** A Docker engine, or one with a compatible API. */
export class DockerEngine extends DockerImageStore implements Engine {
  readonly variables: DockerVariables;
  readonly volumes = new DockerVolumeStore(this.docker, this.host, (create) => this.withAnyImage(create));
  readonly hostFiles = new DockerHostFiles(this.docker, this.host, (create) => this.withAnyImage(create));
  readonly files = new DockerContainerFiles(
    this.docker,
    this.host,
    (create) => this.withAnyImage(create),
    (id) => this.findContainer(id),
    () => this.stoppedTasks(),
  );
  readonly processes = new DockerProcesses(this.docker, this.host);
  /** Cached by image ID and by whether the root filesystem is read-only. */
  readonly #defaults = new Map<string, Promise<ContainerDefaults>>();
  /** The IDs that `reserve` has returned. These containers never run, so their volumes hold no data. */
  readonly #reserved = new Set<string>();
  readonly #installer = new RuntimeInstaller(this.docker);

  constructor(docker: Docker, host: string, variables: DockerVariables = { DOCKER_HOST: host }) {
    super(docker, host);
    this.variables = variables;
  }

  get isLocal(): boolean {
    return /^(unix|npipe):/.test(this.host);
  }

  async containers(): Promise<EngineContainer[]> {
    const all = await this.ask('list its containers', this.docker.listContainers({ all: true }));
    return all.map(asContainer).filter((each) => !isKept(each));
  }

  protected async stoppedTasks(): Promise<EngineContainer[]> {
    return [];
  }

  protected async findContainer(id: string): ReturnType<FindContainer> {
    return { docker: this.docker, id };
  }

  async networks(): Promise<EngineNetwork[]> {
    return (await this.ask('list its networks', this.docker.listNetworks())).map(asNetwork);
  }

  async network(name: string): Promise<EngineNetwork | undefined> {
    return (await this.networks()).find((network) => network.name === name);
  }

  async networkMode(id: string): Promise<string> {
    // Podman omits the network mode from its container list.
    const inspected = this.docker.getContainer(id).inspect();
    return (await this.ask('inspect a container', inspected)).HostConfig.NetworkMode ?? '';
  }

  async platform(): Promise<EnginePlatform> {
    const reading = Promise.all([this.docker.info(), this.docker.version()]);
    return parsePlatform(...(await this.ask('report its system information', reading)));
  }

  async processors(): Promise<number> {
    return (await this.ask('report its system information', this.docker.info())).NCPU;
  }

  async canPublishAt(address: string, imageId: string): Promise<boolean> {
    const port = '1/tcp';
    const container = await this.ask(
      `create a container to test ${address}`,
      this.docker.createContainer({
        Image: imageId,
        Entrypoint: ['true'],
        ExposedPorts: { [port]: {} },
        HostConfig: { AutoRemove: true, PortBindings: { [port]: [{ HostIp: address, HostPort: '' }] } },
      }),
    );
    try {
      await container.start();
      return true;
    } catch (error) {
      // The kernel reports the first message. Go reports the others if the host lacks the address family.
      const isAbsent = /cannot assign requested address|address family not supported|invalid argument/i;
      if (isAbsent.test(String(error))) return false;
      throw engineError(this.host, `publish a port at ${address}`, error);
    } finally {
      await this.remove(container.id);
    }
  }

  async hostIpv6(imageId: string): Promise<HostIpv6> {
    return await this.ask(
      "read its host's IPv6 configuration for `bind: all`",
      readHostIpv6(this.docker, imageId),
    );
  }

  async networkUsers(id: string): Promise<string[]> {
    const { Containers } = await this.ask('inspect a network', this.docker.getNetwork(id).inspect());
    return Object.values(Containers ?? {}).map(({ Name }) => Name);
  }

  async createNetwork(
    name: string,
    labels: Readonly<Record<string, string>>,
    given: NetworkDefinition | string = {},
  ): Promise<void> {
    const definition: NetworkDefinition =
      typeof given === 'string' ? { hasIpv6: true, pools: [{ subnet: given }] } : given;
    await this.ask(`create the network ${name}`, createNetwork(this.docker, name, labels, definition));
  }

  async removeNetwork(id: string): Promise<void> {
    await this.ask('remove a network', this.docker.getNetwork(id).remove());
  }

  async connect(
    network: string,
    containerId: string,
    given: Omit<Endpoint, 'network'> | readonly string[] = {},
  ): Promise<void> {
    const endpoint = 'length' in given ? { aliases: [...given] } : given;
    const options = { Container: containerId, EndpointConfig: endpointOptions(endpoint) };
    const connected = this.docker.getNetwork(network).connect(options);
    await this.ask(`connect a container to the network ${network}`, connected);
  }

  async disconnect(network: string, containerId: string): Promise<void> {
    const disconnected = this.docker.getNetwork(network).disconnect({ Container: containerId });
    await this.ask(`disconnect a container from the network ${network}`, disconnected, [404]);
  }

  async creation(id: string): Promise<ContainerCreation | undefined> {
    const inspected = this.docker.getContainer(id).inspect();
    const found = await this.ask('inspect a container', inspected, [404]);
    return found && { hostname: found.Config.Hostname, env: variablesOf(found.Config) };
  }

  async userOf(id: string): Promise<string> {
    return (await this.ask('inspect a container', this.docker.getContainer(id).inspect())).Config.User;
  }

  async reserve(
    name: string,
    labels: Readonly<Record<string, string>>,
    imageId?: string,
  ): Promise<string | undefined> {
    if (imageId !== undefined) return await this.#pin(name, labels, imageId);
    // The engine requires a command, although this container is never started.
    const options = { name, Labels: { ...labels }, Cmd: ['/absent'] };
    const create = (Image: string) =>
      this.ask(`create the container ${name}`, this.docker.createContainer({ ...options, Image }), [409]);
    const id = (await this.withAnyImage(create))?.id;
    if (id !== undefined) this.#reserved.add(id);
    return id;
  }

  async #pin(name: string, Labels: Record<string, string>, imageId: string): Promise<string | undefined> {
    // A prune of the containerd store keeps the names that containers were created from. If only the user's tag
    // remained, its next build would delete the image.
    const release = Labels[PIN_IMAGE_LABEL];
    const Image = release && (await this.imageId(release)) === imageId ? release : imageId;
    // The engine would otherwise create and fill an anonymous volume for each VOLUME of the image.
    const Tmpfs = Object.fromEntries((await this.imageVolumes(imageId)).map((path) => [path, '']));
    const options = { name, Image, Labels, Entrypoint: ['/absent'], HostConfig: { Tmpfs } };
    const created = this.docker.createContainer(options);
    return (await this.ask(`create the container ${name}`, created, [404, 409]))?.id;
  }

  async canMountRuntime(source?: string): Promise<boolean> {
    // This excludes Podman, on which a mounted runtime is untested.
    if (!(await this.ask('report its version', hasBuildKit(this.docker)))) return false;
    return !source || ((await this.ask('test a volume', this.#installer.allowsExec(source), [404])) ?? true);
  }

  async create(cluster: string, given: DesiredContainer): Promise<string> {
    const container = { ...given, spec: withoutRuntime(given.spec) };
    const [Mounts, source] = await Promise.all([
      subpathMounts(this.docker, this.host, given.spec),
      this.#runtimeFor(cluster, given),
    ]);
    const id = await this.#create(cluster, container, async (defaults) => {
      if (!source) {
        const options = containerOptions(cluster, container, defaults);
        return { ...options, HostConfig: { ...options.HostConfig, Mounts } };
      }
      const { HostConfig, ...options } = mountedOptions(cluster, container, defaults, source);
      await this.ask("create a node's volumes", this.#installer.initialize(HostConfig.Binds, source));
      return { ...options, HostConfig: { ...HostConfig, Mounts: [...HostConfig.Mounts, ...Mounts] } };
    });
    try {
      if (source) await this.installRuntime(id, source);
    } catch (error) {
      await this.remove(id);
      throw error;
    }
    return id;
  }

  async installRuntime(id: string, source: string): Promise<void> {
    await this.ask('install the Rollcall runtime', this.#installer.install(id, source));
  }

  /** The image whose runtime the container mounts; undefined if it needs none. */
  async #runtimeFor(cluster: string, { role, spec, imageId }: DesiredContainer): Promise<string | undefined> {
    if (role !== 'backend' || spec.app || !(await this.canMountRuntime()) || (await this.hasRuntime(imageId)))
      return undefined;
    const source = await findRuntimeSource(this, cluster, spec.runtime);
    if (source) return source;
    throw new CliError('IMAGE_ABSENT', `the engine at ${this.host} has no runtime for ${spec.image}`, {
      advice: msg`Install it with ${suggest('upgrade')}.`,
    });
  }

  async createPortHolder(cluster: string, port: HostPort, balancer: DesiredContainer): Promise<string> {
    return await this.#create(cluster, balancer, ({ log }) => portHolderOptions(cluster, port, log));
  }

  async createNameHolder(cluster: string, name: DesiredName, balancer: DesiredContainer): Promise<string> {
    return await this.#create(cluster, balancer, ({ log }) => nameHolderOptions(cluster, name, log));
  }

  async createGatewayPart(cluster: string, part: GatewayPart, balancer: DesiredContainer): Promise<string> {
    return await this.#create(cluster, balancer, ({ log }) => gatewayPartOptions(part, log));
  }

  /** Creates a container from the image of `container`. */
  async #create(
    cluster: string,
    container: DesiredContainer,
    optionsFor: (
      defaults: ContainerDefaults,
    ) => { readonly name: string } | Promise<{ readonly name: string }>,
  ): Promise<string> {
    const Image = await this.referenceFor(cluster, container);
    const options = { ...(await optionsFor(await this.containerDefaults(container, Image))), Image };
    const created = this.docker.createContainer(options);
    const { id } = await this.ask(`create the container ${options.name}`, created);
    return id;
  }

  /** @param reference the image reference that `referenceFor` returned for the container */
  protected async containerDefaults(
    { imageId, spec }: DesiredContainer,
    reference: string,
  ): Promise<ContainerDefaults> {
    const { readOnly = false } = spec;
    const key = `${imageId} ${readOnly}`;
    const reading = this.#defaults.get(key) ?? readContainerDefaults(this.docker, reference, readOnly);
    this.#defaults.set(key, reading);
    return await this.ask(`create a container from the image ${spec.image}`, reading);
  }

  async putFile(id: string, file: FileForContainer): Promise<void> {
    const { path, content, mode, owner, group = owner } = file;
    const putInto = (directory: string) => {
      const archive = archiveOf({
        [posix.relative(directory, path)]: { content, mode, uid: owner, gid: group },
      });
      return this.docker.getContainer(id).putArchive(archive, { path: directory });
    };
    // With a read-only root, Docker only extracts into a volume. Extracting at / creates a missing directory.
    const put = putInto(posix.dirname(path)).catch((error: unknown) =>
      statusOf(error) === 404 ? putInto('/') : Promise.reject(error),
    );
    await this.ask(`copy ${path} into a container`, put);
  }

  async fileSize(id: string, path: string): Promise<number | undefined> {
    const reading = statPath(this.docker.getContainer(id), path);
    return (await this.ask(`find ${path} in a container`, reading, [404]))?.size;
  }

  async readFile(id: string, path: string): Promise<string | undefined> {
    return (await this.readBytes(id, path))?.toString('utf8');
  }

  async readBytes(id: string, path: string): Promise<Buffer | undefined> {
    const reading = this.docker.getContainer(id).getArchive({ path }).then(entriesOf);
    const entries = await this.ask(`read ${path} from a container`, reading, [404]);
    return entries?.[0]?.content;
  }

  async start(id: string): Promise<void> {
    await this.ask('start a container', this.docker.getContainer(id).start(), [304]);
  }

  async stop(id: string): Promise<void> {
    await this.ask('stop a container', this.docker.getContainer(id).stop(), [304, 404]);
  }

  async setRestartPolicy(id: string, policy: string): Promise<string | undefined> {
    const updating = updateRestartPolicy(this.docker.getContainer(id), policy);
    return await this.ask('set the restart policy of a container', updating, [404]);
  }

  async rename(id: string, name: string): Promise<void> {
    await this.ask('rename a container', this.docker.getContainer(id).rename({ name }));
  }

  async remove(id: string): Promise<void> {
    const container = this.docker.getContainer(id);
    if (this.#reserved.has(id)) {
      await this.ask('remove a container', container.remove({ force: true, v: true }), [404, 409]);
      return;
    }
    const found = await this.ask('inspect a container', container.inspect(), [404]);
    if (!found) return;
    // 409: it is already being removed.
    await this.ask('remove a container', container.remove({ force: true }), [404, 409]);
    for (const volume of disposableVolumes(found)) await this.removeVolume(volume);
  }

  async remount(id: string, volumes: readonly Mount[]): Promise<string> {
    const found = await this.ask('inspect a container', this.docker.getContainer(id).inspect());
    const { options, otherNetworks } = withVolumes(found, volumes);
    await this.remove(id);
    const copy = await this.ask(`create the container ${options.name}`, this.docker.createContainer(options));
    for (const [network, EndpointConfig] of otherNetworks) {
      const connected = this.docker.getNetwork(network).connect({ Container: copy.id, EndpointConfig });
      await this.ask(`connect a container to the network ${network}`, connected);
    }
    return copy.id;
  }

  async removeVolume(name: string): Promise<boolean> {
    try {
      await this.docker.getVolume(name).remove();
      return true;
    } catch (error) {
      const status = statusOf(error);
      // 409: it is in use.
      if (status === 404 || status === 409) return status === 404;
      throw engineError(this.host, `remove the volume ${name}`, error);
    }
  }

  async life(id: string): Promise<ContainerLife> {
    return asLife(await this.ask('inspect a container', this.docker.getContainer(id).inspect()));
  }

  async memoryUsage(id: string): Promise<number> {
    return (await this.usage(id))?.memoryBytes ?? 0;
  }

  async usage(id: string) {
    const place = await this.findContainer(id);
    const reading = place?.docker.getContainer(place.id).stats({ stream: false, 'one-shot': true });
    const found = reading && (await this.ask("read a container's statistics", reading, [404, 409]));
    return found && asUsage(found);
  }

  async health(id: string): Promise<ContainerHealth | undefined> {
    const found = await this.ask('inspect a container', this.docker.getContainer(id).inspect(), [404]);
    return found && asHealth(found);
  }

  async openExec(id: string, command: readonly string[]): Promise<ExecConnection | undefined> {
    return await this.#ifRunning(command, openExec(this.docker.getContainer(id), command));
  }

  async exec(
    id: string,
    command: readonly string[],
    options?: Omit<ContainerHook, 'command'>,
  ): Promise<ExecResult | undefined> {
    return await this.#ifRunning(command, execIn(this.docker.getContainer(id), command, options));
  }

  async #ifRunning<T>(command: readonly string[], running: Promise<T>): Promise<T | undefined> {
    try {
      return await running;
    } catch (error) {
      if (isNotRunning(error)) return undefined;
      throw engineError(this.host, `run ${command.join(' ')} in a container`, error);
    }
  }

  logs(id: string, options: LogOptions): AsyncIterable<string> {
    return logLines(containerLog(this.docker.getContainer(id)), this.host, options);
  }

  stdout(id: string, options: StdoutOptions): AsyncIterable<StdoutLine> {
    return timedStdout(containerLog(this.docker.getContainer(id)), this.host, options);
  }
}
