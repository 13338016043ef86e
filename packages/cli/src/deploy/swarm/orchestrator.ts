import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Overview } from '../../cluster/overview/overview.ts';
import { readHostLines } from '../../cluster/swarm/host-lines.ts';
import type { AttachedProcess, ExecOptions } from '../../engine/processes.ts';
import type { SwarmEngine } from '../../engine/swarm/swarm-engine.ts';
import type { ImageHost } from '../../images/obtain.ts';
import type { FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { currentPrefix, serviceNodes } from '../../model/nodes.ts';
import { isActive, type SwarmSettings, swarmServiceName, whyPinned } from '../../model/swarm.ts';
import { createContext, type RolloutOptions } from '../context.ts';
import type { ServiceKey } from '../converge/target.ts';
import { startExec } from '../one-off/attached.ts';
import type { ApplyOptions, NodeImage, RestartOptions, SwarmOperations } from '../orchestrator.ts';
import { untilAllReady } from '../readiness/wait.ts';
import { all } from '../reconcile/all.ts';
import { remove } from '../reconcile/lifecycle.ts';
import type { DesiredCluster } from '../reconcile/plan.ts';
import type { DesiredNodes } from '../reconcile/plan-nodes.ts';
import { SingleHostOrchestrator } from '../single-host.ts';
import { balancerNames } from './balancer-names.ts';
import { applyBalancers } from './balancers.ts';
import { configureSwarm, pruneSwarm, removeFromSwarm } from './cluster.ts';
import type { SwarmContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import { HostEngines } from './host-engines.ts';
import { admitHosts, newHosts, setHostDrained, spreadNodes } from './hosts.ts';
import { ImageDelivery } from './image-delivery.ts';
import { HTTPS_SECRET } from './keys.ts';
import { restartTasks } from './restart.ts';
import { rollOut } from './roll-out.ts';
import { appService } from './services.ts';
import { removeServices } from './wait.ts';

type Session = ImageHost & { readonly signal: AbortSignal };

/**
 * Runs a cluster on a Swarm. Balancers and stateless nodes are tasks. Everything with data runs on the manager as it
 * does on one host, because Swarm starts a second task for a host that it has lost sight of.
 */
export class SwarmOrchestrator extends SingleHostOrchestrator implements SwarmOperations {
  override readonly swarm: SwarmOperations = this;
  readonly #engine: SwarmEngine;
  readonly #session: Session;
  readonly #hosts: HostEngines;
  readonly #images: ImageDelivery;

  constructor(engine: SwarmEngine, session: Session) {
    super(engine, engine.api.cluster, session, { hasAppFile: true });
    this.#engine = engine;
    this.#session = session;
    this.#hosts = new HostEngines(engine);
    this.#images = new ImageDelivery(engine, this.#hosts, session);
  }

  override async apply(desired: DesiredCluster, current: Cluster, options: ApplyOptions): Promise<boolean> {
    const context = await this.#context(options, current);
    const { spread, pinned } = await this.#divide(desired.services);
    const balancer = desired.balancers?.[0] ?? renamedBalancer(desired, current);
    if (desired.balancers) await this.deliverImages([...desired.balancers, ...spread]);
    const changes = [
      balancer !== undefined && (await applyBalancers(balancer, context)),
      await this.#applyPinned({ ...desired, services: pinned }, options, context),
      await this.#applySpread(spread, context),
    ];
    const services = spread.map(({ service }) => service);
    if (options.waitForAll) await untilAllReady(services, [], context);
    return changes.includes(true);
  }

  /** A service that gets its first volume leaves Swarm once its containers serve. */
  async #applyPinned(
    desired: DesiredCluster,
    options: ApplyOptions,
    context: SwarmContext,
  ): Promise<boolean> {
    const { services, plain = [], together = false } = desired;
    if (services.length + plain.length === 0) return false;
    const now = await this.read();
    const isOrdinary = ({ id, role }: FoundContainer) =>
      role === 'balancer' || !this.#engine.isSwarmManaged(id);
    const current = { ...now, containers: now.containers.filter(isOrdinary) };
    // The name of a task has no prefix to continue.
    const named = services.map((each) => ({
      ...each,
      prefix: currentPrefix(current.containers, each.service),
    }));
    const isChanged = await super.apply({ services: named, plain, together }, current, options);
    await removeServices(
      services.map(({ service }) => swarmServiceName(context.name, service)),
      context,
    );
    return isChanged;
  }

  /** A service that loses its last volume leaves the manager once its tasks serve. */
  async #applySpread(services: readonly DesiredNodes[], context: SwarmContext): Promise<boolean> {
    const before = await this.#engine.state();
    const specs = [];
    for (const each of services) specs.push(await appService(each, before, context));
    const changed = specs.filter((spec) => {
      const { isDone, isSuperseded } = convergenceOf(spec, before);
      return isSuperseded || !isDone;
    });
    await rollOut(changed, before, context);
    const ordinary = services
      .flatMap(({ service }) => serviceNodes(context.containers, service))
      .filter(({ id }) => !this.#engine.isSwarmManaged(id));
    await all(ordinary, (each) => remove(each, 'replaced by tasks', context));
    return changed.length > 0;
  }

  async #divide<T extends NodeImage>(services: readonly T[]): Promise<{ spread: T[]; pinned: T[] }> {
    const reasons = await all(services, (each) => this.whyPinned(each));
    return {
      spread: services.filter((_, index) => reasons[index] === undefined),
      pinned: services.filter((_, index) => reasons[index] !== undefined),
    };
  }

  async whyPinned({ spec, imageId }: NodeImage): Promise<string | undefined> {
    return spec.published ? undefined : whyPinned(spec, await this.#engine.imageVolumes(imageId));
  }

  async deliverImages(images: readonly NodeImage[]): Promise<void> {
    const deliveries = [];
    for (const image of (await this.#divide(images)).spread)
      deliveries.push(await this.#images.publish(image));
    await this.#images.deliver(deliveries, (await this.#engine.api.hosts()).filter(isActive));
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

  override async restart(
    targets: readonly FoundContainer[],
    current: Cluster,
    options: RestartOptions,
  ): Promise<void> {
    const tasks = targets.filter(({ id }) => this.#engine.isSwarmManaged(id));
    await restartTasks(tasks, options, await this.#context(options, current));
    await super.restart(
      targets.filter((each) => !tasks.includes(each)),
      await this.read(),
      options,
    );
  }

  override async removeService(key: ServiceKey, why: string): Promise<void> {
    const context = await this.#context();
    const isSpread = serviceNodes(context.containers, key.service).some(({ id }) =>
      this.#engine.isSwarmManaged(id),
    );
    if (key.role === 'backend' && isSpread)
      await removeServices([swarmServiceName(context.name, key.service)], context);
    await super.removeService(key, why);
  }

  override async status(current?: Cluster): Promise<Overview> {
    const cluster = current ?? (await this.read());
    const [overview, swarm] = await Promise.all([
      super.status(cluster),
      readHostLines(this.#engine, cluster.containers),
    ]);
    return { ...overview, swarm };
  }

  async managerName(): Promise<string | undefined> {
    return (await this.#engine.api.hosts()).find(({ id }) => id === this.#engine.managerId)?.name;
  }

  async newHosts(): Promise<string[]> {
    return newHosts(await this.#engine.api.hosts()).map(({ name }) => name);
  }

  async prepare(settings: SwarmSettings, options: RolloutOptions): Promise<void> {
    const context = await this.#context(options);
    await configureSwarm(settings, context);
    await admitHosts(context);
  }

  async settle(options: RolloutOptions): Promise<void> {
    const context = await this.#context(options);
    await spreadNodes(context);
    await pruneSwarm(context);
  }

  async setHostDrained(name: string, isDrained: boolean, options: RolloutOptions): Promise<void> {
    await setHostDrained(name, isDrained, await this.#context(options));
  }

  async removeTasks(keepsCertificates: boolean): Promise<void> {
    await removeFromSwarm(keepsCertificates, this.#hosts, await this.#context());
  }

  async removeKeys(keepsCertificates: boolean): Promise<void> {
    await this.#engine.store.removeAllExcept(keepsCertificates ? [HTTPS_SECRET] : []);
  }

  async #context(options: ApplyOptions = {}, current?: Cluster): Promise<SwarmContext> {
    const { secrets, awaitingRoutes } = options;
    const context = await createContext(current ?? (await this.read()), this.#session, options, secrets);
    return { ...context, awaitingRoutes, engine: this.#engine, images: this.#images };
  }
}

/** The balancers carry the names of the services, so a rollback that restores a service also has to replace them. */
function renamedBalancer(
  { services, plain = [] }: DesiredCluster,
  { containers }: Cluster,
): NodeImage | undefined {
  const { spec, imageId = '' } = containers.find(({ role }) => role === 'balancer') ?? {};
  const wanted = services.flatMap((each) => each.spec.serviceNames ?? []);
  const serviceNames = balancerNames(
    wanted,
    plain.map((each) => each.spec),
    containers,
  );
  if (!spec || isDeepStrictEqual(serviceNames, spec.serviceNames)) return undefined;
  return { spec: { ...spec, serviceNames }, imageId };
}
