import {
  type AttachedProcess,
  all,
  CliError,
  type Cluster,
  call,
  type DesiredApp,
  type ExecOptions,
  type FoundContainer,
  type Hosts,
  type Overview,
  type Scheduler,
  type Session,
} from '@rollcall/deploy';
import { DockerDriver } from '../docker/driver.ts';
import { startExec } from '../docker/one-off.ts';
import type { ImageHost } from '../images/obtain.ts';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import { requireFitForGateway } from './gateway/hosts.ts';
import { SwarmGateway } from './gateway/runtime.ts';
import { HostEngines } from './host-engines.ts';
import { readHostLines } from './host-lines.ts';
import { ImageDelivery } from './image-delivery.ts';
import { type SwarmSettings, whyPinned } from './model.ts';
import { type SwarmObservation, swarmScheduler } from './scheduler.ts';

/**
 * Runs a cluster on a Swarm. Balancers and stateless nodes are tasks. Everything with data runs on the manager as it
 * does on one host, because Swarm starts a second task for a host that it has lost sight of.
 */
export class SwarmDriver extends DockerDriver {
  readonly hosts: Hosts = {
    title: 'a Swarm',
    primary: async () =>
      (await this.#engine.api.hosts()).find(({ id }) => id === this.#engine.managerId)?.name,
    inService: async () =>
      (await this.#engine.lastState()).hosts
        .filter(({ isMember, isDrained, state }) => isMember && !isDrained && state !== 'unavailable')
        .map(({ name }) => name),
  };
  readonly #engine: SwarmEngine;
  readonly #settings: SwarmSettings | undefined;
  readonly #hosts: HostEngines;
  readonly #images: ImageDelivery;

  /** @param settings those of the app file that is being deployed */
  constructor(engine: SwarmEngine, session: Session & ImageHost, settings: SwarmSettings | undefined) {
    super(engine, engine.api.cluster, session, { hasAppFile: true });
    this.#engine = engine;
    this.#settings = settings;
    this.#hosts = new HostEngines(engine);
    this.#images = new ImageDelivery(engine, this.#hosts, session);
    // With a registry, a deploy needs no access to the other hosts, and must not wait for an attempt.
    engine.engineOf = async (host) => {
      const { registry, hosts } = await engine.settings();
      return registry && !hosts ? undefined : await this.#hosts.of(host, 'to look for it');
    };
    engine.gateway = new SwarmGateway({ engine, hosts: this.#hosts, images: this.#images });
  }

  async scheduler(desired: DesiredApp, cluster: Cluster): Promise<Scheduler> {
    const engine = this.#engine;
    await requireFitForGateway(desired, cluster, engine);
    const nodes = (desired.workloads ?? []).filter(({ role }) => role === 'backend');
    const pinned = await all(nodes, async ({ service, spec, imageId }) => {
      return [service, whyPinned(spec, await engine.imageVolumes(imageId || spec.image))] as const;
    });
    const observed: SwarmObservation = {
      cluster,
      state: await engine.lastState(),
      pinned: new Map(pinned),
      settings: desired.whole === 'deploy' ? this.#settings : undefined,
      owns: ({ id }) => engine.isSwarmManaged(id),
    };
    return swarmScheduler(desired, observed, (name, run) =>
      call(name, (context) => run({ ...context, engine, hosts: this.#hosts, images: this.#images })),
    );
  }

  override async exec(container: FoundContainer, options: ExecOptions): Promise<AttachedProcess> {
    const task = this.#engine.task(container.id);
    if (!task) return await super.exec(container, options);
    const host = (await this.#engine.api.hosts()).find(({ id }) => id === task.NodeID);
    const id = task.Status.ContainerStatus?.ContainerID;
    if (!host || !id) throw new CliError('NODE_DOWN', `${container.node} is not running yet`);
    const engine = await this.#hosts.of(host, `to run a command in ${container.node}`);
    return await startExec({ ...container, id }, options, engine);
  }

  override async status(current?: Cluster): Promise<Overview> {
    const cluster = current ?? (await this.read());
    const [overview, machines] = await Promise.all([
      super.status(cluster),
      readHostLines(this.#engine, cluster.containers),
    ]);
    return { ...overview, machines };
  }
}
