import { collectSecrets } from '../../cluster/secrets.ts';
import type { EngineNetwork } from '../../engine/engine.ts';
import { withEqualImages } from '../../images/retention/equal-images.ts';
import { containerName, type DesiredContainer } from '../../model/container.ts';
import { CliError, type CliErrorCode } from '../../model/errors.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { distinctVolumes } from '../../model/mounts.ts';
import { balancerName, STAND_IN } from '../../model/names.ts';
import { acceptsRemoteIpv6 } from '../../model/networks.ts';
import { serviceNodes } from '../../model/nodes.ts';
import type { DeployContext } from '../context.ts';
import { removeUnusedHolders } from '../ports/holders.ts';
import { untilReady } from '../readiness/wait.ts';
import { readStorage, storageWarning } from '../volumes/stateful.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import { all } from './all.ts';
import { create, createAndStart, refreshed, remove, start } from './lifecycle.ts';
import { ensureIpv6Network, requireOwnNetwork } from './networks.ts';
import { type DesiredCluster, plan } from './plan.ts';
import { replace } from './replace.ts';
import { replaceInPlace } from './replace-in-place.ts';
import { requireRunnable } from './require-runnable.ts';
import { isStoodIn, removeLeftoverStandIn } from './stand-in.ts';
import { createdBy, type Step, stepSpecs } from './steps.ts';
import { withUnavailable } from './unavailable.ts';
import { undrainPredecessors } from './undrain.ts';

/**
 * Changes a cluster to the desired one.
 *
 * @returns the steps that were needed
 * @throws CliError `NAME_TAKEN`, `NETWORK_ABSENT`, `SECRET_ABSENT` or `USAGE` before anything is changed; else as `apply`
 */
export async function reconcile(desired: DesiredCluster, context: DeployContext): Promise<Step[]> {
  const { engine, name, containers } = context;
  const wanted = [desired.balancers, desired.services, desired.sidecars].flatMap((each) => [...(each ?? [])]);
  const services = await Promise.all(desired.services.map((each) => withUnavailable(each, context)));
  const found = await withEqualImages(containers, wanted, engine);
  const steps = plan(found, { ...desired, services });
  const network = await engine.network(name);
  requireFreeNames(steps, network, context);
  const specs = steps.flatMap(stepSpecs);
  // A balancer's only extra network is the cluster's own IPv6 network, which is created below.
  await requireRunnable(
    specs.filter(({ published }) => !published),
    engine,
  );
  const secrets = await collectSecrets(specs, context.secrets, containers, engine);
  await warnAboutStorage(desired, steps, context);
  if (specs.some(({ published }) => published && acceptsRemoteIpv6(published)))
    await ensureIpv6Network(context);
  if (!network) await engine.createNetwork(name, { [CLUSTER_LABEL]: name });
  await undrainPredecessors(services, found, context);
  await apply(steps, { ...context, secrets });
  context.progress.print(keptVolumesText(unusedVolumes(containers, (await context.read()).containers)));
  return steps;
}

/** Warns before a service gets nodes that would put its data at risk. */
async function warnAboutStorage(
  { services }: DesiredCluster,
  steps: readonly Step[],
  context: DeployContext,
): Promise<void> {
  const changed = new Set(steps.flatMap(stepSpecs).map(({ service }) => service));
  for (const { service, count, spec, imageId } of services.filter((each) => changed.has(each.service))) {
    const storage = await readStorage(context.engine, spec, imageId);
    const warning = storageWarning(service, count, storage, serviceNodes(context.containers, service));
    if (warning !== undefined) context.progress.warn(warning);
  }
}

/**
 * Rejects steps that need a name which is taken outside the cluster.
 *
 * @throws CliError `NAME_TAKEN`
 */
export function requireFreeNames(
  steps: readonly Step[],
  network: EngineNetwork | undefined,
  { name: cluster, all: existing }: Pick<DeployContext, 'name' | 'all'>,
): void {
  requireOwnNetwork(network, cluster);
  for (const { node } of steps.flatMap(createdBy)) {
    const name = containerName(cluster, node);
    const holder = existing.find((each) => each.name === name && each.labels[CLUSTER_LABEL] !== cluster);
    if (!holder) continue;
    const { state, labels } = holder;
    const owner = labels[CLUSTER_LABEL] ? `in the cluster "${labels[CLUSTER_LABEL]}"` : 'outside the cluster';
    throw new CliError('NAME_TAKEN', `the name "${name}" is taken by a container (${state}) ${owner}`, {
      advice: 'Remove or rename it, or choose another cluster name with --cluster.',
    });
  }
}

/**
 * Executes a plan step by step.
 *
 * @throws CliError `NOT_READY`, `NODE_DOWN` or `ROUTE_REFUSED` if a container does not become ready; a replacement is
 *   then rolled back
 */
export async function apply(steps: readonly Step[], context: DeployContext): Promise<void> {
  // Nodes are ready only when every balancer serves them, which a broken stand-in would never do.
  if (steps.some(replacesFirstBalancer)) await removeLeftoverStandIn(context);
  for (const step of steps) {
    context.signal.throwIfAborted();
    try {
      await applyStep(step, context);
    } finally {
      if (changesBalancers(step)) await removeUnusedHolders(context);
    }
  }
}

async function applyStep(step: Step, context: DeployContext): Promise<void> {
  if (step.do === 'start') await applyStart(step, context);
  else if (step.do === 'replace') await replace(step.batches, context);
  else if (step.do === 'replace in place') await replaceInPlace(step.replacements, step.why, context);
  else if (step.do === 'remove') await applyRemove(step, context);
  else await createPlaceholder(step.container, context);
}

async function applyRemove(
  { containers, why }: Extract<Step, { do: 'remove' }>,
  context: DeployContext,
): Promise<void> {
  const removesStandIn = containers.some(({ role, node }) => role === 'balancer' && node === STAND_IN);
  if (removesStandIn && (await isStoodIn(context))) await untilReady([balancerName(0)], context);
  await all(containers, (each) => remove(each, why, context));
}

function replacesFirstBalancer(step: Step): boolean {
  return step.do === 'replace in place' && step.replacements.some(({ by }) => by.node === balancerName(0));
}

function changesBalancers(step: Step): boolean {
  return (step.do === 'remove' ? step.containers : createdBy(step)).some(({ role }) => role === 'balancer');
}

async function createPlaceholder(container: DesiredContainer, context: DeployContext): Promise<void> {
  const volumes = distinctVolumes(await refreshed([{ id: await create(container, context) }], context));
  const kept = volumes.map(({ source, path }) => `, and the volume ${source} at ${path}`).join('');
  context.progress.done(
    container.node,
    `created as a placeholder that keeps the image and environment${kept}`,
  );
}

/** After these errors, the container is kept. */
const NOT_REMOVED: readonly CliErrorCode[] = ['NOT_READY', 'NODE_DOWN', 'ROUTE_REFUSED'];

async function applyStart(step: Step & { do: 'start' }, context: DeployContext): Promise<void> {
  try {
    await all(step.create, (container) => createAndStart(container, context));
    await all(step.start, (container) => start(container, context));
    await untilReady(
      [...step.create, ...step.start].map(({ node }) => node),
      context,
    );
  } catch (error) {
    if (!(error instanceof CliError && NOT_REMOVED.includes(error.code))) throw error;
    const advice =
      'The container was kept, and will serve requests if it becomes ready. Otherwise, fix the cause and run the command again.';
    throw error.withAdvice(advice);
  }
}
