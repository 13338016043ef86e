/** Brings all services of an app to their desired state. A deploy and a rollback both end here. */
import type { Cluster } from '../../cluster/cluster.ts';
import type { SecretTexts } from '../../cluster/secrets.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { requireImage } from '../../images/require-image.ts';
import { nodeImage } from '../../images/wrap/node-image.ts';
import { type DesiredContainer, type FoundContainer, isLive, liveBalancers } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { volumeSource } from '../../model/mounts.ts';
import { currentPrefix, serviceNodes } from '../../model/nodes.ts';
import { safeOrder } from '../../model/order.ts';
import type { RolloutOptions } from '../context.ts';
import type { Orchestrator } from '../orchestrator.ts';
import type { DesiredPlain } from '../plain/reconcile.ts';
import type { DesiredNodes } from '../reconcile/plan-nodes.ts';
import type { Change } from './changes.ts';
import { planStages } from './stages.ts';
import { containersOf, type ServiceTarget, serviceContainers } from './target.ts';

export interface Convergence {
  readonly targets: readonly ServiceTarget[];
  readonly changes: readonly Change[];
  /** Undefined leaves the balancers as they are. */
  readonly balancers: readonly DesiredContainer[] | undefined;
  readonly secrets: SecretTexts;
  /** False for a rollback, which runs no `before-deploy`. */
  readonly runsHooks: boolean;
}

type Resolved = ServiceTarget & { readonly imageId: string };

/**
 * A failed step rolls itself back. The steps before it stay.
 *
 * @throws CliError `JOB_FAILED`, and as `Orchestrator.apply`
 */
export async function converge(
  { targets: given, changes, balancers, secrets, runsHooks }: Convergence,
  orchestrator: Orchestrator,
  rollout: RolloutOptions,
  host: ImageHost,
): Promise<void> {
  const cluster = await orchestrator.read();
  const targets = await withImageIds(given, cluster, host);
  const options = { ...rollout, secrets };
  const removals = changes.filter(({ action }) => action === 'remove');
  const blocking = removals.filter((each) =>
    blocksAny(containersOf(each, serviceContainers(cluster)), targets),
  );
  for (const removal of blocking) await orchestrator.removeService(removal, 'replaced');
  const hasBalancer = liveBalancers(cluster.containers).length > 0;
  for (const stage of planStages(targets, changes, { hasBalancer, runsHooks })) {
    const current = await orchestrator.read();
    if (stage.do === 'balancers') {
      if (balancers) await orchestrator.apply({ balancers, services: [] }, current, options);
    } else if (stage.do === 'before-deploy') {
      await runHook(stage.target, secrets, orchestrator, current, host);
    } else {
      const plain = stage.targets
        .filter(({ role }) => role === 'plain')
        .map((each) => desiredPlain(each, targets));
      const services = stage.targets
        .filter(({ role }) => role === 'backend')
        .map((each) => desiredNodes(each, current));
      await orchestrator.apply({ plain, services, together: true }, current, {
        ...options,
        waitForAll: isResumed(stage.targets, changes),
      });
    }
  }
  for (const removal of removals.filter((each) => !blocking.includes(each))) {
    await orchestrator.removeService(removal, 'service removed');
  }
}

/** Nodes that already exist may not be ready. */
function isResumed(targets: readonly ServiceTarget[], changes: readonly Change[]): boolean {
  return changes.some(
    ({ service, action }) => action === 'start' && targets.some((each) => each.service === service),
  );
}

/** Pulls and wraps come first, so that a failure there changes nothing. */
async function withImageIds(
  targets: readonly ServiceTarget[],
  { engine }: Cluster,
  host: ImageHost,
): Promise<Resolved[]> {
  const resolved: Resolved[] = [];
  for (const target of targets) {
    const { role, spec } = target;
    const imageId =
      target.imageId ??
      (await (role === 'plain' ? requireImage(engine, spec.image, host) : nodeImage(engine, spec, host)));
    resolved.push({ ...target, imageId });
  }
  return resolved;
}

/** A renamed service must stop before its successor takes its name, its host ports or its data. */
function blocksAny(obsolete: readonly FoundContainer[], targets: readonly ServiceTarget[]): boolean {
  const isExclusive = safeOrder(obsolete.filter(isLive), obsolete) === 'stop-first';
  const written = obsolete.flatMap(({ mounts }) =>
    mounts.filter(({ isWritable }) => isWritable).map(({ source }) => source),
  );
  const hostPorts = obsolete.flatMap(
    ({ spec }) => spec?.extras?.ports?.map(({ hostPort }) => hostPort) ?? [],
  );
  return targets.some(
    ({ service, spec }) =>
      obsolete.some((each) => each.service === service) ||
      spec.extras?.ports?.some(({ hostPort }) => hostPort !== '' && hostPorts.includes(hostPort)) ||
      (isExclusive &&
        Object.values(spec.volumes ?? {}).some((volume) => written.includes(volumeSource(volume) ?? ''))),
  );
}

async function runHook(
  { service, spec, imageId }: Resolved,
  secrets: SecretTexts,
  orchestrator: Orchestrator,
  current: Cluster,
  { progress }: ImageHost,
): Promise<void> {
  progress.done(service, 'running before-deploy');
  const job = { name: `${service}-before-deploy`, spec, imageId, command: spec.beforeDeploy ?? [], secrets };
  const exitCode = await orchestrator.runJob(job, current);
  if (exitCode !== 0) {
    throw new CliError('JOB_FAILED', `before-deploy of ${service} exited with code ${exitCode}`, {
      advice: 'Its output is above. No node was replaced.',
    });
  }
  progress.done(service, 'before-deploy succeeded');
}

function desiredPlain(
  { service, count, spec, imageId }: Resolved,
  targets: readonly ServiceTarget[],
): DesiredPlain {
  const mustBeHealthy = targets.some(({ dependsOn }) =>
    dependsOn.some((each) => each.service === service && each.mustBeHealthy),
  );
  return { service, count, spec, imageId, mustBeHealthy };
}

function desiredNodes(
  { service, count, spec, imageId, order, atATime }: Resolved,
  { containers }: Cluster,
): DesiredNodes {
  const nodes = serviceNodes(containers, service);
  const stopsFirst = (order ?? safeOrder(nodes, nodes)) === 'stop-first';
  return {
    service,
    count,
    spec,
    imageId,
    order,
    prefix: currentPrefix(containers, service),
    replace: true,
    atATime: atATime ?? (stopsFirst ? 1 : Math.max(1, count)),
  };
}
