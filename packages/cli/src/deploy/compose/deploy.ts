/** Replaces Docker Compose containers with zero downtime. The Compose file is the only source of truth. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../cluster/cluster.ts';
import { readCluster } from '../../cluster/cluster.ts';
import { readerWithUnmanagedNodes } from '../../cluster/unmanaged.ts';
import type { Engine } from '../../engine/engine.ts';
import { withEqualImage } from '../../images/retention/equal-images.ts';
import { warnIfUpgradeDue } from '../../images/running-builds.ts';
import { composedContainers, parseComposeOrigin } from '../../model/compose-origin.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { counted } from '../../model/counted.ts';
import { CliError } from '../../model/errors.ts';
import type { Order } from '../../model/order.ts';
import { safeOrder } from '../../model/safe-order.ts';
import { createContext, type DeployContext, type RolloutOptions } from '../context.ts';
import { replace } from '../reconcile/replace.ts';
import type { Risk } from '../risks/risk.ts';
import { successorRisks } from '../risks/services.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import { Additions } from './additions.ts';
import { inherited, planBatches, type Rollout, withInheritedVolumes } from './batches.ts';
import { dependenciesOf, needsComposeToStart, type ProjectDefinition, parseProject } from './definition.ts';
import { satisfy } from './dependencies.ts';
import { driftWarnings } from './drift.ts';
import { requireLocalImages } from './local-images.ts';
import { planService, type ServicePlan } from './plan.ts';
import { Compose } from './program.ts';
import { chooseServices, runningNodes, withSharedBalancers } from './services.ts';

const POLL_MS = 200;
/** A node with an invalid configuration never reports. */
const REPORT_TIMEOUT_MS = 10_000;

interface ComposeHost extends Pick<DeployContext, 'progress' | 'signal'> {
  connect(): Promise<Engine>;
  lock(engine: Engine, cluster: string): Promise<void>;
  useComposeProject(name: string): void;
}

export interface ComposeDeploy {
  /** If empty, all services with an app are deployed. */
  readonly services: readonly string[];
  /** If empty, Compose finds the file itself. */
  readonly files: readonly string[];
  /** Undefined for the project that the Compose file names. */
  readonly project: string | undefined;
  /** Undefined for the one in the Compose file, or else the one that is safe for a service's volumes. */
  readonly order: Order | undefined;
  readonly limits: RolloutOptions;
  /** Throws unless the user accepts the risks. */
  readonly confirm: (risks: readonly Risk[], cluster: Cluster) => Promise<void>;
}

/**
 * Runs the jobs that the services depend on, creates as many new containers as there are old ones, and removes the old
 * ones when the new ones have served without a fault.
 *
 * @returns the result, a line for each service
 * @throws CliError `COMPOSE_ABSENT`, `COMPOSE_FAILED`, `COMPOSE_UNFIT`, `IMAGE_UNFIT`; the fault of the new containers,
 *   after they were removed again
 */
export async function deployComposed(options: ComposeDeploy, host: ComposeHost): Promise<string> {
  const program = await Compose.find(options.files, host.signal);
  const config = ['config', '--format', 'json', ...options.services];
  const definition = parseProject(await program.run(config, options.project));
  const name = options.project ?? definition.name;
  const engine = await host.connect();
  host.useComposeProject(name);
  await host.lock(engine, name);
  const readProject = readerWithUnmanagedNodes({ name, engine });
  const read = async () => withSharedBalancers(await readProject());
  const found = await untilReported(read, host.signal);
  const services = chooseServices(options.services, definition, found);
  const compose = await requireLocalImages(definition, program, engine, host);
  const context: DeployContext = {
    ...(await createContext(found, host, options.limits)),
    read,
    keyFile: undefined,
  };
  const additions = await Additions.beside(services, compose, context);
  const { plans, rollouts } = await prepare(
    services,
    { definition, compose, additions, order: options.order, confirm: options.confirm },
    context,
  );
  try {
    if (rollouts.length > 0) await replace(planBatches(rollouts), context);
  } finally {
    await additions.removeUnstarted();
  }
  context.progress.print(keptVolumesText(unusedVolumes(found.containers, (await read()).all)));
  for (const warning of await driftWarnings(services, definition, compose, context))
    context.progress.warn(warning);
  await warnIfUpgradeDue(await readCluster(found), host);
  return plans
    .map((plan) => resultText(rollouts.find(({ service }) => service === plan.service) ?? plan))
    .join('');
}

interface Project extends Pick<ComposeDeploy, 'confirm'> {
  readonly definition: ProjectDefinition;
  readonly compose: Compose;
  readonly additions: Additions;
  readonly order: Order | undefined;
}

/** Nodes that have just started have not yet reported whether they are balancers. */
async function untilReported(read: DeployContext['read'], signal: AbortSignal): Promise<Cluster> {
  const deadline = performance.now() + REPORT_TIMEOUT_MS;
  for (;;) {
    const cluster = await read();
    const isSilent = (each: FoundContainer) =>
      isLive(each) && each.role === 'backend' && each.service === undefined;
    if (!cluster.containers.some(isSilent) || performance.now() >= deadline) return cluster;
    await sleep(POLL_MS, undefined, { signal });
  }
}

/** Runs every step that precedes changing the old containers. A failure leaves no new container behind. */
async function prepare(
  services: readonly string[],
  project: Project,
  context: DeployContext,
): Promise<{ plans: ServicePlan[]; rollouts: Rollout[] }> {
  const { definition, compose, additions } = project;
  try {
    const plans = await planServices(services, additions, context);
    const samples = await additions.list();
    const changed = plans
      .filter(({ old }) => old.length > 0)
      .map((plan) => {
        const [sample] = composedContainers([plan.service], { name: context.name, all: samples });
        const start = chooseStart(plan, sample, project, context);
        const risks = sample ? successorRisks(plan.service, plan.old, sample) : [];
        // After an interruption, an up-to-date container has replaced one that is gone, not one that is still running.
        return {
          ...plan,
          ...start,
          risks,
          missing: start.order === 'stop-first' ? plan.old.length : plan.missing,
        };
      });
    await project.confirm(
      changed.flatMap(({ risks }) => risks),
      context,
    );
    await satisfy(dependenciesOf(services, definition), compose, context);
    for (const isByCompose of [false, true]) {
      const group = changed.filter((plan) => plan.missing > 0 && plan.isByCompose === isByCompose);
      const counts = new Map(group.map(({ service, missing }) => [service, missing]));
      if (counts.size > 0) await additions.make(counts, isByCompose ? '--detach' : '--no-start');
    }
    const added = new Set((await additions.list()).map(({ id }) => id));
    const created = (await context.read()).containers.filter(({ id }) => added.has(id));
    for (const { name } of created.filter(isLive)) context.progress.done(name, 'started by Compose');
    const rollouts = changed.map(async (plan): Promise<Rollout> => {
      const rollout = { ...plan, created: created.filter((each) => each.compose?.service === plan.service) };
      return plan.isByCompose ? rollout : await withInheritedVolumes(rollout, context);
    });
    return { plans, rollouts: await Promise.all(rollouts) };
  } catch (error) {
    if (error instanceof CliError) await additions.remove();
    throw error;
  }
}

/**
 * The order for a service, and whether Compose can start its new containers. It can only start all containers of a
 * service at once, and only with fresh anonymous volumes.
 *
 * @param sample a container of its present definition
 * @throws CliError `COMPOSE_UNFIT`
 */
function chooseStart(
  { service, old, current }: ServicePlan,
  sample: Pick<FoundContainer, 'mounts'> | undefined,
  { definition, order: given }: Project,
  context: DeployContext,
): { order: Order; isByCompose: boolean } {
  const { deploy, pre_stop: preStop } = definition.services[service] ?? {};
  const order = given ?? deploy?.update_config?.order ?? safeOrder(old, [...old, ...current]);
  const inherits =
    !context.renewsVolumes && sample !== undefined && old.some((each) => inherited(sample, each).length > 0);
  const isByCompose = order === 'start-first' && !inherits;
  const feature = isByCompose ? undefined : needsComposeToStart(service, definition);
  if (feature !== undefined) {
    const problem = `the service "${service}" has ${feature}, which a deploy cannot apply while it hands over a volume or stops first`;
    throw new CliError('COMPOSE_UNFIT', problem, {
      advice: `\`docker compose up -d ${service}\` replaces it, with downtime.`,
    });
  }
  if (preStop?.length) context.progress.warn(`a deploy does not run the \`pre_stop\` hooks of ${service}.`);
  return { order, isByCompose };
}

/**
 * Compares the nodes with a container that Compose creates without starting it, because only Compose can resolve a
 * definition and its `env_file` entries.
 */
async function planServices(
  services: readonly string[],
  additions: Additions,
  { engine, containers }: DeployContext,
): Promise<ServicePlan[]> {
  await additions.make(new Map(services.map((service) => [service, 1])), '--no-start');
  const samples = await additions.list();
  const plans = samples.map(async ({ imageId, image = imageId, labels }) => {
    const { service = '', definition } = parseComposeOrigin(labels) ?? {};
    if (await engine.hasRuntime(imageId)) {
      const nodes = runningNodes(service, containers).map((each) => withEqualImage(each, imageId, engine));
      return planService(service, await Promise.all(nodes), { definition, imageId });
    }
    throw new CliError(
      'IMAGE_UNFIT',
      `the image ${image} of ${service} does not contain the Rollcall runtime`,
      {
        advice:
          'Build it `FROM rollcall/webapp`, or copy rollcall/runtime into it: see the Compose guide in the manual.',
      },
    );
  });
  const all = await Promise.all(plans);
  await additions.remove(all.filter(({ missing }) => missing === 0).map(({ service }) => service));
  return all;
}

function resultText({ service, current, old, missing }: ServicePlan): string {
  const nodes = counted(current.length + missing, 'node');
  const how = old.length > 0 ? 'replaced' : 'already up to date';
  return `${service}: ${nodes}, ${how}\n`;
}
