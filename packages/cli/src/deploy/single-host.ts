import { type Cluster, readCluster } from '../cluster/cluster.ts';
import { setDrained } from '../cluster/node-status.ts';
import type { Overview } from '../cluster/overview/overview.ts';
import { readOverview } from '../cluster/overview/read-overview.ts';
import { readerWithUnmanagedNodes, withUnmanagedNodes } from '../cluster/unmanaged.ts';
import type { Engine, LogOptions } from '../engine/engine.ts';
import type { AttachedProcess, ExecOptions } from '../engine/processes.ts';
import type { FoundContainer } from '../model/container.ts';
import type { TemplateContainer } from '../model/nodes.ts';
import { createContext, type DeployContext, type RolloutOptions } from './context.ts';
import type { ServiceKey } from './converge/target.ts';
import { type DrainResult, untilDrained } from './drain.ts';
import { startExec, startOneOff } from './one-off/attached.ts';
import { finishJobs, type Job, runJob } from './one-off/job.ts';
import type { ApplyOptions, Orchestrator, RestartOptions, SwarmOperations } from './orchestrator.ts';
import { reconcilePlain } from './plain/reconcile.ts';
import { untilAllReady, untilReady } from './readiness/wait.ts';
import { all } from './reconcile/all.ts';
import type { DesiredCluster } from './reconcile/plan.ts';
import { reconcile } from './reconcile/reconcile.ts';
import { startedBy } from './reconcile/steps.ts';
import { removeService } from './remove-service.ts';
import { restart } from './restart/restart.ts';

type Session = Pick<DeployContext, 'progress' | 'signal' | 'clock'>;

/** Runs a cluster on one engine. */
export class SingleHostOrchestrator implements Orchestrator {
  readonly swarm: SwarmOperations | undefined = undefined;
  readonly #cluster: Pick<Cluster, 'name' | 'engine'>;
  readonly #hasAppFile: boolean;
  readonly #session: Session;
  readonly #readAll: () => Promise<Cluster>;

  constructor(engine: Engine, name: string, session: Session, { hasAppFile = false } = {}) {
    this.#cluster = { name, engine };
    this.#hasAppFile = hasAppFile;
    this.#session = session;
    this.#readAll = readerWithUnmanagedNodes(this.#cluster);
  }

  async read(): Promise<Cluster> {
    return { ...(await readCluster(this.#cluster)), hasAppFile: this.#hasAppFile };
  }

  async apply(desired: DesiredCluster, current: Cluster, options: ApplyOptions): Promise<boolean> {
    const { secrets, awaitingRoutes } = options;
    const context = { ...(await createContext(current, this.#session, options, secrets)), awaitingRoutes };
    await all(desired.plain ?? [], (each) => reconcilePlain(each, context));
    const steps = await reconcile(desired, context);
    const services = desired.services.map(({ service }) => service);
    if (options.waitForAll) await untilAllReady(services, steps.flatMap(startedBy), context);
    return steps.length > 0;
  }

  async runJob(job: Job, current: Cluster, options: RolloutOptions): Promise<number> {
    return await runJob(job, await createContext(current, this.#session, options, job.secrets));
  }

  async finishJobs(current: Cluster): Promise<void> {
    await finishJobs({ ...current, ...this.#session });
  }

  async run(template: TemplateContainer, options: ExecOptions, current: Cluster): Promise<AttachedProcess> {
    return await startOneOff(template, options, await createContext(current, this.#session));
  }

  async exec(container: FoundContainer, options: ExecOptions): Promise<AttachedProcess> {
    return await startExec(container, options, this.#cluster.engine);
  }

  async restart(
    targets: readonly FoundContainer[],
    current: Cluster,
    options: RestartOptions,
  ): Promise<void> {
    await restart(targets, options, await createContext(current, this.#session, options));
  }

  async removeService(service: ServiceKey, why: string): Promise<void> {
    await removeService(service, why, await createContext(await this.read(), this.#session));
  }

  async status(current?: Cluster): Promise<Overview> {
    return await readOverview(await (current ? withUnmanagedNodes(current) : this.#readAll()));
  }

  async drain(node: FoundContainer): Promise<DrainResult> {
    const { engine } = this.#cluster;
    await setDrained(engine, node, true);
    return await untilDrained(engine, node, this.#session);
  }

  async undrain(node: FoundContainer, options: RolloutOptions): Promise<void> {
    await setDrained(this.#cluster.engine, node, false);
    const context = await createContext(await this.#readAll(), this.#session, options);
    await untilReady([node.node], { ...context, read: this.#readAll });
  }

  logs({ id }: FoundContainer, options: LogOptions): AsyncIterable<string> {
    return this.#cluster.engine.logs(id, options);
  }
}
