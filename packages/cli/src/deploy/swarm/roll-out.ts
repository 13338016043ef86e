import type { SwarmState } from '../../engine/swarm/api.ts';
import type { ServiceSpec, Task } from '../../engine/swarm/objects.ts';
import { nodeName, revisionOf } from '../../engine/swarm/tasks.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { HealthWatch } from '../readiness/health-watch.ts';
import { ReadyTimes } from '../readiness/ready-times.ts';
import { createWatches, untilReady } from '../readiness/wait.ts';
import { all } from '../reconcile/all.ts';
import { holdingRequests } from '../reconcile/hold.ts';
import { ResponseWatch } from '../responses/watch.ts';
import type { SwarmContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import { nodeSpec } from './services.ts';
import { updateServices } from './update.ts';
import { untilConverged } from './wait.ts';

/**
 * Has Swarm change the tasks of services. Swarm only notices a task that exits, so new nodes are judged here, as on one
 * host: by the balancers' view of them, and by their responses.
 *
 * @throws CliError the fault of the new nodes, after a rollback
 */
export async function rollOut(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: SwarmContext,
): Promise<void> {
  if (specs.length === 0) return;
  const { watchMs, progress } = context;
  const { containers } = await context.read();
  const replaced = specs.map((spec) => replacedNodes(spec, before, containers));
  const old = replaced.flat();
  const responses = watchMs > 0 && old.length > 0 ? await ResponseWatch.start(old, context) : undefined;
  // The old nodes may be gone by the time that a probe of a new one fails.
  await all(replaced, async (nodes) => await responses?.probeBeforeStop(nodes, nodes));
  const health = await HealthWatch.start(old, context);
  const watches = { ...createWatches(context), health, responses, times: new ReadyTimes(context.clock.now) };
  const serving = new Set(before.tasks.filter(({ Status }) => Status.State === 'running').map(nodeName));
  const verified: string[] = [];
  const verifyNew = async (tasks: readonly Task[]) => {
    const nodes = tasks.map(nodeName).filter((node) => !serving.has(node) && !verified.includes(node));
    if (nodes.length > 0 || responses)
      await untilReady(nodes, context, { ...watches, others: verified, forMs: 0, keepsProgress: true });
    verified.push(...nodes);
  };
  const stoppingFirst = specs.flatMap((spec) =>
    spec.UpdateConfig?.Order === 'stop-first' && convergenceOf(spec, before).stale.length > 0
      ? (nodeSpec(spec)?.service ?? [])
      : [],
  );
  await holdingRequests(stoppingFirst, context, () =>
    updateServices(specs, before, context, async () => {
      await untilConverged(specs, before, context, verifyNew);
      if (responses) await untilReady([], context, { ...watches, others: verified, forMs: watchMs });
    }),
  );
  const remaining = (await context.read()).containers;
  const removed = containers.filter((each) => isLive(each) && !remaining.some(({ id }) => id === each.id));
  for (const { node, host } of removed) progress.done(node, `drained and removed from ${host}`);
}

/** The running nodes that have another template. */
function replacedNodes(
  spec: ServiceSpec,
  state: SwarmState,
  containers: readonly FoundContainer[],
): FoundContainer[] {
  const revision = revisionOf(spec.TaskTemplate);
  const outdated = convergenceOf(spec, state).stale.filter(({ Spec }) => revisionOf(Spec) !== revision);
  return containers.filter((each) => isLive(each) && outdated.some(({ ID }) => ID === each.id));
}
