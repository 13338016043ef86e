/** Replaces Docker Compose containers with zero downtime. The Compose file is the only source of truth. */

import {
  all,
  CliError,
  type Cluster,
  call,
  composedContainers,
  counted,
  type DeployContext,
  type EngineContainer,
  type FoundContainer,
  isLive,
  type Order,
  otherChange,
  parseComposeOrigin,
  poll,
  type Risk,
  replacement,
  runSteps,
  type Step,
  type StepContext,
  safeOrder,
  successorRisks,
  type Waiting,
  withEqualImage,
} from '@rollcall/deploy';
import { Additions } from './additions.ts';
import { inherited, planBatches, type Rollout, WHY, withInheritedVolumes } from './batches.ts';
import { dependenciesOf, needsComposeToStart, type ProjectDefinition } from './definition.ts';
import { dependencyStep } from './dependencies.ts';
import { planService, type ServicePlan } from './plan.ts';
import type { Compose } from './program.ts';
import { isRunning, runningNodes } from './services.ts';

const POLL_MS = 200;
/** A node with an invalid configuration never reports. */
const REPORT_TIMEOUT_MS = 10_000;

interface Project {
  readonly definition: ProjectDefinition;
  readonly compose: Compose;
  /** Undefined for the one in the Compose file, or else the one that is safe for a service's volumes. */
  readonly order: Order | undefined;
}

/** A service whose containers are replaced. */
interface Outdated extends Omit<Rollout, 'created'> {
  readonly isByCompose: boolean;
}

/** Nodes that have just started have not yet reported whether they are balancers. */
export async function untilReported(read: DeployContext['read'], waiting: Waiting): Promise<Cluster> {
  const isSilent = (each: FoundContainer) =>
    isLive(each) && each.role === 'backend' && each.service === undefined;
  const reported = await poll(waiting, { everyMs: POLL_MS, timeoutMs: REPORT_TIMEOUT_MS }, async () => {
    const cluster = await read();
    return !cluster.containers.some(isSilent) && cluster;
  });
  return reported ?? (await read());
}

/**
 * Plans to run the jobs that the services depend on, and to replace each outdated container with one that Compose
 * creates. Call it under the cluster's lock.
 *
 * @throws CliError `COMPOSE_FAILED`, `COMPOSE_UNFIT`, `IMAGE_UNFIT`
 */
export async function planComposed(
  services: readonly string[],
  project: Project,
  context: DeployContext,
): Promise<{ steps: Step[]; risks: Risk[]; plans: ServicePlan[] }> {
  const { definition, compose } = project;
  const existing = composedContainers(services, context);
  const samples = await new Additions(services, existing, compose, context).samples(definition);
  const compared = await all(samples, async (sample) => ({ ...(await compare(sample, context)), sample }));
  const plans = compared.toSorted((a, b) => services.indexOf(a.service) - services.indexOf(b.service));
  const outdated = plans
    .filter(({ old }) => old.length > 0)
    .map((plan) => {
      const start = chooseStart(plan, plan.sample, project, context);
      // After an interruption, an up-to-date container has replaced one that is gone, not one that is still running.
      return { ...plan, ...start, missing: start.order === 'stop-first' ? plan.old.length : plan.missing };
    });
  const additions = new Additions(services, existing.filter(isRunning), compose, context);
  return {
    steps: [
      ...existing.filter((each) => !isRunning(each)).map(leftoverStep),
      ...dependenciesOf(services, definition).map((each) => dependencyStep(each, compose, context)),
      ...(outdated.length > 0 ? [replacementStep(outdated, additions)] : []),
    ],
    risks: outdated.flatMap(({ service, old, sample }) => successorRisks(service, old, sample)),
    plans: plans.map((plan) => outdated.find(({ service }) => service === plan.service) ?? plan),
  };
}

/** Compose would count a container that does not run, and start it again. */
function leftoverStep({ id, name }: EngineContainer): Step {
  return {
    changes: [otherChange('remove', name, 'stopped container')],
    operations: [call('remove stopped container', ({ engine }) => engine.remove(id))],
  };
}

/** Compose names the new containers, so their batches are known only once it has created them. */
function replacementStep(outdated: readonly Outdated[], additions: Additions): Step {
  const replace = async (context: StepContext) => {
    const rollouts = await createSuccessors(outdated, additions, context).catch(async (error: unknown) => {
      if (error instanceof CliError) await additions.remove();
      throw error;
    });
    await runSteps(replacement(planBatches(rollouts), context.watchMs), context);
  };
  return {
    changes: outdated.map(({ service, old, order }) =>
      otherChange('replace', service, counted(old.length, 'node'), WHY, order),
    ),
    operations: [call('replace', replace)],
    always: [call('remove unstarted containers', () => additions.removeUnstarted())],
  };
}

async function createSuccessors(
  outdated: readonly Outdated[],
  additions: Additions,
  context: DeployContext,
): Promise<Rollout[]> {
  for (const isByCompose of [false, true]) {
    const group = outdated.filter((plan) => plan.missing > 0 && plan.isByCompose === isByCompose);
    const counts = new Map(group.map(({ service, missing }) => [service, missing]));
    if (counts.size > 0) await additions.make(counts, isByCompose ? '--detach' : '--no-start');
  }
  const added = new Set((await additions.list()).map(({ id }) => id));
  const created = (await context.read()).containers.filter(({ id }) => added.has(id));
  for (const { name } of created.filter(isLive)) context.progress.done(name, 'started by Compose');
  return await all(outdated, async (plan) => {
    const rollout = { ...plan, created: created.filter((each) => each.compose?.service === plan.service) };
    return plan.isByCompose ? rollout : await withInheritedVolumes(rollout, context);
  });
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
  sample: Pick<FoundContainer, 'mounts'>,
  { definition, order: given }: Project,
  context: DeployContext,
): { order: Order; isByCompose: boolean } {
  const { deploy, pre_stop: preStop } = definition.services[service] ?? {};
  const order = given ?? deploy?.update_config?.order ?? safeOrder(old, [...old, ...current]);
  const inherits = !context.renewsVolumes && old.some((each) => inherited(sample, each).length > 0);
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

/** Compares the nodes of a service with a container of its present definition. */
async function compare(
  { imageId, image = imageId, labels }: EngineContainer,
  { engine, containers }: Cluster,
): Promise<ServicePlan> {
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
}
