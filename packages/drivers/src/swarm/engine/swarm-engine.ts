import {
  CLUSTER_LABEL,
  type ContainerCreation,
  type ContainerHealth,
  type ContainerLife,
  type DesiredContainer,
  type Engine,
  type EngineContainer,
  type ExecResult,
  type FileForContainer,
  type GatewayRuntime,
  type LogOptions,
  type NetworkDefinition,
  type Progress,
  poll,
  type StdoutLine,
  type StdoutOptions,
  systemClock,
  variablesOf,
} from '@rollcall/deploy';
import type { ExecConnection } from '@rollcall/docker';
import { generateGossipKey } from '@rollcall/membership';
import * as v from 'valibot';
import type { ContainerDefaults } from '../../docker/container-defaults.ts';
import type { FindContainer } from '../../docker/docker-container-files.ts';
import { DockerEngine } from '../../docker/docker-engine.ts';
import { logLines, timedStdout } from '../../docker/docker-logs.ts';
import type { SwarmHost } from '../model.ts';
import { type SwarmSettings, swarmSettings, TASK_LABEL } from '../model.ts';
import { SwarmApi, type SwarmState } from './api.ts';
import { likeExec, RemoteCommand, relayCommand } from './control.ts';
import { withNeighbors } from './neighbors.ts';
import type { Task, TaskTemplate } from './objects.ts';
import { NEW_NAME_LABEL, newNames, renameMarker } from './renames.ts';
import { SwarmStore } from './store.ts';
import { unstuckEndpoints } from './stuck-addresses.ts';
import { taskHealth } from './task-health.ts';
import { taskLog } from './task-logs.ts';
import {
  asContainer,
  IMAGE_LABEL,
  labelOf,
  nodeName,
  PREFIX_LABEL,
  stateOf,
  taskContainers,
  taskStatus,
} from './tasks.ts';

export const CONTROL_KEY = 'control-key';
export const GOSSIP_KEY = 'gossip-key';
export const SETTINGS_KEY = 'settings';
const DETACH_TIMEOUT_MS = 10_000;
const POLL_MS = 200;

/**
 * The engine of a Swarm's manager. It lists a cluster's tasks on all hosts as containers, and everything that observes
 * a container also works for those. Only Swarm creates, starts and removes them.
 */
export class SwarmEngine extends DockerEngine {
  readonly api: SwarmApi;
  readonly store: SwarmStore;
  /** The manager's ID in the Swarm. */
  readonly managerId: string;
  /** The driver sets these, because they need the connections to the other hosts. */
  gateway?: GatewayRuntime;
  engineOf?: (host: SwarmHost) => Promise<Engine | undefined>;
  readonly #progress: Progress;
  /** The tasks and the services that have been listed, by ID. */
  readonly #tasks = new Map<string, Task>();
  readonly #templates = new Map<string, TaskTemplate>();
  /** The containers of the cluster's nodes that are tasks on the manager, by task ID. */
  #local = new Map<string, EngineContainer>();
  #lastState: SwarmState | undefined;

  constructor(manager: DockerEngine, cluster: string, managerId: string, progress: Progress) {
    super(manager.docker, manager.host, manager.variables);
    this.api = new SwarmApi(this.docker, this.host, cluster);
    this.store = new SwarmStore(this.api);
    this.managerId = managerId;
    this.#progress = progress;
  }

  /** Reads the Swarm. The methods for containers accept the IDs of its tasks from then on. */
  async state(): Promise<SwarmState> {
    const state = await this.api.read();
    this.#lastState = state;
    for (const { ID, Spec } of [...state.services, ...state.neighbors])
      this.#templates.set(ID, Spec.TaskTemplate);
    for (const task of state.tasks) {
      this.#tasks.set(task.ID, task);
      this.#templates.set(task.ID, task.Spec);
    }
    return state;
  }

  /** The state that was read last, such as for the list of containers. */
  async lastState(): Promise<SwarmState> {
    return this.#lastState ?? (await this.state());
  }

  override async containers(): Promise<EngineContainer[]> {
    const { cluster } = this.api;
    const [local, state] = await Promise.all([super.containers(), this.state()]);
    const isTask = ({ labels }: EngineContainer) =>
      labels[CLUSTER_LABEL] === cluster && PREFIX_LABEL in labels;
    this.#local = new Map(local.filter(isTask).map((each) => [each.labels[TASK_LABEL] ?? '', each]));
    const host = state.hosts.find(({ id }) => id === this.managerId)?.name ?? '';
    const names = newNames(local);
    const others = local
      .filter((each) => !isTask(each))
      .map((each) => ({ ...each, name: names.get(each.id) ?? each.name, host }));
    return [...withNeighbors(others, state), ...taskContainers(cluster, state)];
  }

  /** Swarm may start a task on a host whose volume nobody has filled. */
  override async canMountRuntime(): Promise<boolean> {
    return false;
  }

  override async start(id: string): Promise<void> {
    const found = await this.ask('inspect a container', this.docker.getContainer(id).inspect());
    // Connecting a stopped container to an overlay network again replaces its endpoint.
    for (const [name, EndpointConfig] of unstuckEndpoints(found, this.api.cluster)) {
      const connecting = this.docker.getNetwork(name).connect({ Container: id, EndpointConfig });
      await this.ask(`connect a container to the network ${name}`, connecting);
    }
    await super.start(id);
  }

  /** Works once for each container. Its old name stays taken until it is removed. */
  override async rename(id: string, name: string): Promise<void> {
    await this.reserve(renameMarker(id), { [NEW_NAME_LABEL]: name });
  }

  override async remove(id: string): Promise<void> {
    await Promise.all([super.remove(id), super.remove(renameMarker(id))]);
  }

  /** The settings of the last deploy. */
  async settings(): Promise<SwarmSettings> {
    const stored = (await this.store.read(SETTINGS_KEY))?.toString();
    return v.parse(v.fallback(v.pipe(v.string(), v.parseJson(), swarmSettings), {}), stored);
  }

  async gossipKey(): Promise<string> {
    return (await this.store.readOrCreate(GOSSIP_KEY, () => `${generateGossipKey()}\n`)).toString().trim();
  }

  /** Undefined for the ID of an ordinary container or a placeholder. */
  task(id: string): Task | undefined {
    return this.#tasks.get(id);
  }

  /** Whether Swarm manages the container, which is a task or the placeholder of a service. */
  isSwarmManaged(id: string): boolean {
    return this.#templates.has(id);
  }

  /** Whether Swarm runs anything in the name of a cluster. */
  hasServices(cluster: string): boolean {
    return [...this.#templates.values()].some((template) => labelOf(template, CLUSTER_LABEL) === cluster);
  }

  /** Returns what a container would get from its image and from the manager, and keeps that image. */
  async defaultsFor(container: DesiredContainer): Promise<ContainerDefaults> {
    return await this.containerDefaults(container, await this.referenceFor(this.api.cluster, container));
  }

  /** A network spans all hosts, unless it has a driver of its own. */
  override async createNetwork(
    name: string,
    labels: Readonly<Record<string, string>>,
    definition: NetworkDefinition = {},
  ): Promise<void> {
    if (definition.driver) return await super.createNetwork(name, labels, definition);
    const { encrypted, mtu } = await this.settings();
    const options = {
      ...(encrypted && { encrypted: '' }),
      // The driver subtracts its own headers from the MTU.
      ...(mtu && { 'com.docker.network.driver.mtu': `${mtu}` }),
      ...definition.options,
    };
    await super.createNetwork(name, labels, { ...definition, driver: 'overlay', options });
  }

  /** Swarm releases a network a moment after its last container is removed, so this waits for that. */
  override async networkUsers(id: string): Promise<string[]> {
    let users: string[] = [];
    await poll({ clock: systemClock }, { everyMs: POLL_MS, timeoutMs: DETACH_TIMEOUT_MS }, async () => {
      users = await super.networkUsers(id);
      return users.length === 0;
    });
    // The driver's own endpoint leaves with the last container.
    return users.filter((name) => !name.endsWith('-endpoint'));
  }

  override async life(id: string): Promise<ContainerLife> {
    if (!this.isSwarmManaged(id)) return await super.life(id);
    const task = this.#tasks.get(id);
    const state = task ? stateOf(task) : 'created';
    const createdAt = new Date(task?.CreatedAt ?? 0);
    return {
      state,
      createdAt,
      // A rejected task has no container.
      exitCode: task?.Status.ContainerStatus?.ExitCode || (task?.Status.Err ? 1 : 0),
      outOfMemory: false,
      ...(task && state !== 'running' && { taskStatus: taskStatus(task) }),
      restarts: 0,
      startedAt: state === 'created' ? undefined : createdAt,
      endedAt: task && state === 'exited' ? new Date(task.Status.Timestamp) : undefined,
    };
  }

  override async creation(id: string): Promise<ContainerCreation | undefined> {
    const [task, template] = [this.#tasks.get(id), this.#templates.get(id)];
    if (!template) return await super.creation(id);
    const own = await this.imageVariables(labelOf(template, IMAGE_LABEL) ?? '');
    return { hostname: task ? nodeName(task) : '', env: { ...own, ...variablesOf(template.ContainerSpec) } };
  }

  override async putFile(id: string, file: FileForContainer): Promise<void> {
    await super.putFile(this.#containerId(id) ?? id, file);
  }

  override async health(id: string): Promise<ContainerHealth | undefined> {
    if (!this.isSwarmManaged(id)) return await super.health(id);
    const task = this.#tasks.get(id);
    return task && taskHealth(task);
  }

  override async runsImage(id: string, image: string): Promise<boolean> {
    const template = this.#templates.get(id);
    if (!template) return await super.runsImage(id, image);
    const names = [labelOf(template, IMAGE_LABEL) ?? '', image];
    const [own, wanted] = await Promise.all(names.map((name) => this.imageContent(name)));
    return own !== undefined && own.digest === wanted?.digest;
  }

  override async fileSize(id: string, path: string): Promise<number | undefined> {
    return this.isSwarmManaged(id) ? undefined : await super.fileSize(id, path);
  }

  /** A task's secrets come from the store, so they never cross the network. Its other files must be text. */
  override async readBytes(id: string, path: string): Promise<Buffer | undefined> {
    const template = this.#templates.get(id);
    if (!template) return await super.readBytes(id, path);
    const secret = template.ContainerSpec.Secrets?.find(({ File }) => File.Name === path);
    if (secret) return await this.store.read(this.store.keyOf(secret));
    const result = await this.exec(id, ['/opt/rollcall/bin/cat', path]);
    return result?.exitCode === 0 ? Buffer.from(result.stdout) : undefined;
  }

  override async exec(id: string, command: readonly string[]): Promise<ExecResult | undefined> {
    const local = this.#containerId(id);
    return local ? await super.exec(local, command) : await (await this.#startRemote(id, command))?.result();
  }

  override async openExec(id: string, command: readonly string[]): Promise<ExecConnection | undefined> {
    const local = this.#containerId(id);
    return local
      ? await super.openExec(local, command)
      : (await this.#startRemote(id, command))?.connection();
  }

  override logs(id: string, options: LogOptions): AsyncIterable<string> {
    const local = this.#containerId(id);
    return local ? super.logs(local, options) : logLines(this.#remoteLog(id), this.host, options);
  }

  override stdout(id: string, options: StdoutOptions): AsyncIterable<StdoutLine> {
    const local = this.#containerId(id);
    return local ? super.stdout(local, options) : timedStdout(this.#remoteLog(id), this.host, options);
  }

  protected override async stoppedTasks(): Promise<EngineContainer[]> {
    const state = await this.lastState();
    return state.tasks
      .filter((task) => stateOf(task) === 'exited' && task.Status.ContainerStatus?.ContainerID)
      .filter(({ Spec }) => labelOf(Spec, PREFIX_LABEL))
      .map((task) => asContainer(this.api.cluster, task, state));
  }

  protected override async findContainer(id: string): ReturnType<FindContainer> {
    const local = this.#containerId(id);
    if (local) return await super.findContainer(local);
    const task = this.#tasks.get(id);
    const remote = task?.Status.ContainerStatus?.ContainerID;
    const host = (await this.lastState()).hosts.find((each) => each.id === task?.NodeID);
    const engine = remote && host && host.state !== 'down' && (await this.engineOf?.(host));
    return remote && engine instanceof DockerEngine ? { docker: engine.docker, id: remote } : undefined;
  }

  /** The ID by which the manager's own engine knows a container; undefined if it does not. */
  #containerId(id: string): string | undefined {
    return this.isSwarmManaged(id) ? this.#local.get(id)?.id : id;
  }

  async #startRemote(id: string, command: readonly string[]): Promise<RemoteCommand | undefined> {
    const task = this.#tasks.get(id);
    const attachment = task?.NetworksAttachments?.find(
      ({ Network }) => Network?.Spec.Name === this.api.cluster,
    );
    const [address] = attachment?.Addresses?.[0]?.split('/') ?? [];
    const key = await this.store.read(CONTROL_KEY);
    if (!task || stateOf(task) !== 'running' || !address || !key) return undefined;
    // Any node on the manager can relay, and there is always a balancer. The newest one is not being replaced.
    const running = [...this.#local.values()].filter(({ state }) => state === 'running');
    for (const relay of running.sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime())) {
      const connection = await super.openExec(relay.id, relayCommand(address));
      if (connection)
        return await RemoteCommand.start(connection, { node: nodeName(task), key }, likeExec(command));
    }
    return undefined;
  }

  #remoteLog(id: string) {
    const task = this.#tasks.get(id);
    if (!task?.Status.ContainerStatus?.ContainerID) return () => [];
    const warning = `the log of ${nodeName(task)} is incomplete, because its host is not responding`;
    return taskLog(this.api, id, () => this.#progress.warn(warning));
  }
}
