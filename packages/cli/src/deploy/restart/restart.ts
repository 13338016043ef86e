import { collectSecrets } from '../../cluster/secrets.ts';
import type { FoundContainer } from '../../model/container.ts';
import type { DeployContext } from '../context.ts';
import { untilPlainReady } from '../plain/ready.ts';
import type { Pacing } from '../reconcile/batches.ts';
import { restoreRestartPolicy, stop } from '../reconcile/lifecycle.ts';
import { apply, requireFreeNames } from '../reconcile/reconcile.ts';
import { stepSpecs } from '../reconcile/steps.ts';
import { planRestart } from './plan.ts';

/** Restarts containers with their images and specs. Nodes are replaced, and plain containers stop and start. */
export async function restart(
  targets: readonly FoundContainer[],
  pacing: Pacing,
  context: DeployContext,
): Promise<void> {
  const { engine, name, containers } = context;
  const nodes = targets.filter(({ role }) => role !== 'plain');
  const steps = planRestart(nodes, containers, pacing);
  requireFreeNames(steps, await engine.network(name), context);
  const secrets = await collectSecrets(steps.flatMap(stepSpecs), context.secrets, containers, engine);
  await apply(steps, { ...context, secrets });
  for (const container of targets.filter(({ role }) => role === 'plain'))
    await restartPlain(container, context);
}

async function restartPlain(container: FoundContainer, context: DeployContext): Promise<void> {
  context.signal.throwIfAborted();
  // An interruption is not checked for between these two steps, because it would leave the container stopped.
  await stop(container, context);
  await restoreRestartPolicy(container, context);
  await context.engine.start(container.id);
  context.progress.done(container.node, 'restarted');
  await untilPlainReady(container, false, context);
}
