import { containerName, type DesiredContainer } from '../cluster/container.ts';
import { CLUSTER_LABEL } from '../cluster/labels.ts';
import { volumesOf } from '../cluster/mounts.ts';
import { nodesOf } from '../cluster/nodes.ts';
import { textsFor } from '../cluster/secrets.ts';
import type { Work } from '../cluster/work.ts';
import { clusterFlag } from '../command-line/common-options.ts';
import type { EngineNetwork } from '../engine/engine.ts';
import { CliError, type CliErrorCode } from '../errors.ts';
import { untilReady } from '../readiness/wait.ts';
import { withEqualImages } from '../retention/equal-images.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/kept.ts';
import { readStorage, storageWarning } from '../volumes/stateful.ts';
import { all, create, createAndStart, refreshed, remove, start } from './lifecycle.ts';
import { type DesiredCluster, plan } from './plan.ts';
import { replace } from './replace.ts';
import { replaceInPlace } from './replace-in-place.ts';
import { requireRunnable } from './require-runnable.ts';
import { createdBy, type Step, specsIn } from './steps.ts';

/**
 * Changes a cluster to the desired one.
 *
 * @returns the steps that were needed
 * @throws CliError `NAME_TAKEN`, `NETWORK_ABSENT`, `SECRET_ABSENT` or `USAGE` before anything is changed; else as `apply`
 */
export async function reconcile(desired: DesiredCluster, work: Work): Promise<Step[]> {
  const { engine, name, containers } = work;
  const wanted = [desired.balancers, desired.services, desired.sidecars].flatMap((each) => [...(each ?? [])]);
  const steps = plan(await withEqualImages(containers, wanted, engine), desired);
  const network = await engine.network(name);
  requireFreeNames(steps, network, work);
  const specs = steps.flatMap(specsIn);
  await requireRunnable(specs, engine);
  const secrets = await textsFor(specs, work.secrets, containers, engine);
  await warnOfStorage(desired, steps, work);
  if (!network) await engine.createNetwork(name, { [CLUSTER_LABEL]: name });
  await apply(steps, { ...work, secrets });
  work.progress.print(keptVolumesText(unusedVolumes(containers, (await work.read()).containers)));
  return steps;
}

/** Warns before a service gets nodes that would put its data at risk. */
async function warnOfStorage(
  { services }: DesiredCluster,
  steps: readonly Step[],
  work: Work,
): Promise<void> {
  const changed = new Set(steps.flatMap(specsIn).map(({ service }) => service));
  for (const { service, count, spec, imageId } of services.filter((each) => changed.has(each.service))) {
    const storage = await readStorage(work.engine, spec, imageId);
    const warning = storageWarning(service, count, storage, nodesOf(work.containers, service));
    if (warning !== undefined) work.progress.print(`Warning: ${warning}\n`);
  }
}

/**
 * Refuses steps that need a name which something outside the cluster has.
 *
 * @throws CliError `NAME_TAKEN`
 */
export function requireFreeNames(
  steps: readonly Step[],
  network: EngineNetwork | undefined,
  { name: cluster, all: existing }: Pick<Work, 'name' | 'all'>,
): void {
  const another = `choose another name for the cluster, such as${clusterFlag(`${cluster}2`)}`;
  if (network && network.labels[CLUSTER_LABEL] !== cluster) {
    throw new CliError('NAME_TAKEN', `there is a network named "${cluster}" that is not Rollcall's`, {
      advice: `Remove it, or ${another}.`,
    });
  }
  for (const { node } of steps.flatMap(createdBy)) {
    const name = containerName(cluster, node);
    const holder = existing.find((each) => each.name === name && each.labels[CLUSTER_LABEL] !== cluster);
    if (!holder) continue;
    const { state, labels } = holder;
    const whose = labels[CLUSTER_LABEL] ? `the cluster "${labels[CLUSTER_LABEL]}"` : 'no cluster';
    throw new CliError('NAME_TAKEN', `the name "${name}" is taken by a container (${state}) of ${whose}`, {
      advice: `Remove or rename it, or ${another}.`,
    });
  }
}

/**
 * Carries out a plan, step by step.
 *
 * @throws CliError `NOT_READY`, `NODE_DOWN` or `ROUTE_REFUSED` when a container does not become ready; when it was to
 *   replace another one, everything is then as it was before
 */
export async function apply(steps: readonly Step[], work: Work): Promise<void> {
  for (const step of steps) {
    work.signal.throwIfAborted();
    if (step.do === 'start') await applyStart(step, work);
    else if (step.do === 'replace') await replace(step.batches, work);
    else if (step.do === 'replace in place') await replaceInPlace(step.replacements, step.why, work);
    else if (step.do === 'remove') await all(step.containers, (each) => remove(each, step.why, work));
    else await createPlaceholder(step.container, work);
  }
}

async function createPlaceholder(container: DesiredContainer, work: Work): Promise<void> {
  const volumes = volumesOf(await refreshed([{ id: await create(container, work) }], work));
  const kept = volumes.map(({ source, path }) => `, and the volume ${source} at ${path}`).join('');
  work.progress.done(container.node, `created, not started: it keeps the image and environment${kept}`);
}

/** After these errors the container is left as it is. */
const NOT_REMOVED: readonly CliErrorCode[] = ['NOT_READY', 'NODE_DOWN', 'ROUTE_REFUSED'];

async function applyStart(step: Step & { do: 'start' }, work: Work): Promise<void> {
  try {
    await all(step.create, (container) => createAndStart(container, work));
    await all(step.start, (container) => start(container, work));
    await untilReady(
      [...step.create, ...step.start].map(({ node }) => node),
      work,
    );
  } catch (error) {
    if (!(error instanceof CliError && NOT_REMOVED.includes(error.code))) throw error;
    const advice =
      'It stays as it is, and serves as soon as it can. The same command again goes on from there.';
    throw new CliError(error.code, error.message, { advice: [...error.advice, advice], cause: error });
  }
}
