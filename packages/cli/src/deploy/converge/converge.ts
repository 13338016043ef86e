/** Brings all services of an app to their desired state. A deploy and a rollback both end here. */

import type { Cluster } from '../../cluster/cluster.ts';
import type { SecretTexts } from '../../cluster/secrets.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { requireImage } from '../../images/require-image.ts';
import { nodeImage } from '../../images/wrap/node-image.ts';
import { type DesiredContainer, liveBalancers } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { currentPrefix } from '../../model/nodes.ts';
import type { Order } from '../../model/order.ts';
import { servesNames } from '../../model/service-names.ts';
import type { RolloutOptions } from '../context.ts';
import type { Orchestrator } from '../orchestrator.ts';
import type { DesiredPlain } from '../plain/reconcile.ts';
import type { DesiredNodes } from '../reconcile/plan-nodes.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import type { Change } from './changes.ts';
import { planStages } from './stages.ts';
import { blocks, routeHolders } from './succession.ts';
import { containersOf, isSameService, type ServiceTarget, serviceContainers } from './target.ts';

export interface Convergence {
  readonly targets: readonly ServiceTarget[];
  readonly changes: readonly Change[];
  /** Undefined leaves the balancers as they are. */
  readonly balancers: readonly DesiredContainer[] | undefined;
  readonly secrets: SecretTexts;
  /** A rollback runs no `before-deploy`. */
  readonly isRollback: boolean;
}

export interface ConvergeOptions extends RolloutOptions {
  /** These override the settings of every service. */
  readonly order?: Order | undefined;
  readonly 'at-a-time'?: number | undefined;
}

type Resolved = ServiceTarget & { readonly imageId: string };

/**
 * A failed step rolls itself back. The steps before it stay.
 *
 * @throws CliError `JOB_FAILED`, and as `Orchestrator.apply`
 */
export async function converge(
  { targets: given, changes, balancers, secrets, isRollback }: Convergence,
  orchestrator: Orchestrator,
  rollout: ConvergeOptions,
  host: ImageHost,
): Promise<void> {
  const cluster = await orchestrator.read();
  await orchestrator.finishJobs(cluster);
  const targets = await withImageIds(given, cluster, host);
  const changedNodes = targets.filter(
    (each) => each.role === 'backend' && changes.some((change) => isSameService(change, each)),
  );
  await orchestrator.swarm?.deliverImages([...(balancers ?? []), ...changedNodes]);
  for (const target of changedNodes) {
    const why = await orchestrator.swarm?.whyPinned(target);
    if (why !== undefined) host.progress.note(`${target.service} runs only on the manager, because ${why}`);
  }
  const options = { ...rollout, secrets, isRollback };
  const before = serviceContainers(cluster);
  const removals = new Set(changes.filter(({ action }) => action === 'remove'));
  // A balancer from `rollcall up` does not serve the names that hooks and dependencies use.
  const hasBalancer = liveBalancers(cluster.containers).some(({ spec }) => spec && servesNames(spec.env));
  for (const stage of planStages(targets, changes, { hasBalancer, runsHooks: !isRollback })) {
    if (stage.do === 'balancers') {
      if (balancers)
        await orchestrator.apply({ balancers, services: [] }, await orchestrator.read(), options);
    } else if (stage.do === 'before-deploy') {
      await runHook(stage.target, options, orchestrator, await orchestrator.read(), host);
    } else {
      for (const removal of removals) {
        if (!stage.targets.some((target) => blocks(containersOf(removal, before), target))) continue;
        await orchestrator.removeService(removal, 'replaced');
        removals.delete(removal);
      }
      const current = await orchestrator.read();
      const ofRole = (role: string) => stage.targets.filter((each) => each.role === role);
      const plain = ofRole('plain').map((each) => desiredPlain(each, targets));
      const services = ofRole('backend').map((each) => desiredNodes(each, current, rollout, isRollback));
      const successors = stage.targets.filter((each) => routeHolders(each, current.containers).length > 0);
      await orchestrator.apply({ plain, services, together: true }, current, {
        ...options,
        waitForAll: isResumed(stage.targets, changes),
        awaitingRoutes: successors.map(({ service }) => service),
      });
    }
  }
  for (const removal of removals) await orchestrator.removeService(removal, 'service removed');
  const removed = changes
    .filter(({ action }) => action === 'remove')
    .flatMap((each) => containersOf(each, before));
  if (removed.length > 0)
    host.progress.print(keptVolumesText(unusedVolumes(removed, (await orchestrator.read()).all)));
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

async function runHook(
  { service, spec, imageId }: Resolved,
  { secrets, ...rollout }: RolloutOptions & { readonly secrets: SecretTexts },
  orchestrator: Orchestrator,
  current: Cluster,
  { progress }: ImageHost,
): Promise<void> {
  progress.done(service, 'running before-deploy');
  const job = { name: `${service}-before-deploy`, spec, imageId, command: spec.beforeDeploy ?? [], secrets };
  const exitCode = await orchestrator.runJob(job, current, rollout);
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
  { service, count, spec, imageId }: Resolved,
  { containers }: Cluster,
  options: ConvergeOptions,
  isRollback: boolean,
): DesiredNodes {
  // An earlier release cannot vouch that the running one tolerates a second writer.
  const { order = isRollback ? undefined : spec.extras?.updateOrder, 'at-a-time': atATime } = options;
  return {
    service,
    count,
    spec,
    imageId,
    order,
    prefix: currentPrefix(containers, service),
    replace: true,
    atATime,
    skipsCanary: true,
  };
}
