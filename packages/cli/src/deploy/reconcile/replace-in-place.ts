import { readCluster } from '../../cluster/cluster.ts';
import type { FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DeployContext } from '../context.ts';
import { servingNodes } from '../readiness/serving.ts';
import { untilReady } from '../readiness/wait.ts';
import { afterRollback } from './after-rollback.ts';
import { all } from './all.ts';
import { createAndStart, remove, stop } from './lifecycle.ts';
import { withStandIn } from './stand-in.ts';
import type { Replacement } from './steps.ts';

/**
 * Replaces balancers or sidecars under the same names, and waits until all nodes that were ready are ready again.
 *
 * @param why the reason for the progress line
 * @throws CliError the fault of the new ones, after the old ones are back
 */
export async function replaceInPlace(
  replacements: readonly Replacement[],
  why: string,
  context: DeployContext,
): Promise<void> {
  const old = replacements.flatMap((each) => each.old);
  const balancers = old.filter(({ role }) => role === 'balancer');
  const serving = await servingNodes(context);
  const together = [...new Set([...old.map(({ node }) => node), ...serving])];
  // A rollback creates the old ones again.
  for (const { node, role, spec, imageId } of old) {
    if (spec) await context.engine.keepImage(context.name, { node, role, spec, imageId });
  }
  await withStandIn(replacements, serving, context, async () => {
    try {
      await all(balancers, (each) => stop(each, context));
      // This is the last point to interrupt: without its container, the next command would not know about a node.
      context.signal.throwIfAborted();
      await all(old, (each) =>
        balancers.includes(each) ? remove(each, why, context) : kill(each, why, context),
      );
      await all(replacements, ({ by }) => createAndStart(by, context));
      await untilReady(together, context);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const names = old.map(({ node }) => node);
      throw await afterRollback(error, names, context.progress, () => rollBack(old, together, context));
    }
  });
}

/** Removes a sidecar without a drain: its app stays, and the balancers send it requests for as long as they reach it. */
async function kill(
  { id, node }: FoundContainer,
  why: string,
  { engine, progress }: DeployContext,
): Promise<void> {
  await engine.remove(id);
  progress.done(node, `removed (${why})`);
}

/**
 * Removes the new containers and recreates the old ones.
 *
 * @param awaited the nodes that have to be ready after it
 */
async function rollBack(
  old: readonly FoundContainer[],
  awaited: readonly string[],
  context: DeployContext,
): Promise<void> {
  const { containers } = await readCluster(context);
  const gone = old.filter(({ id }) => !containers.some((each) => each.id === id));
  const failed = containers.filter(({ node }) => gone.some((each) => each.node === node));
  await all(failed, ({ id }) => context.engine.remove(id));
  await all(gone, async ({ node, role, slot, spec, imageId }) => {
    if (spec) await createAndStart({ node, role, slot, spec, imageId }, context);
  });
  await untilReady(awaited, context);
}
