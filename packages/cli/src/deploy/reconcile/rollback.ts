import { displayName, type FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { msg, suggest, type Text } from '../../model/message.ts';
import type { Order } from '../../model/order.ts';
import type { DeployContext } from '../context.ts';
import { untilReady } from '../readiness/wait.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import { all } from './all.ts';
import { refreshed, restoreNode, stop } from './lifecycle.ts';

/** How far the replacement of one batch has come. */
export interface Attempt {
  readonly order: Order;
  /** They may not exist yet. */
  readonly newNodes: readonly string[];
  /** The old nodes that were stopped or drained. Empty while they still serve. */
  retired: readonly FoundContainer[];
  /** The old nodes that were ready until then. A rollback does not wait for the others. */
  awaited: readonly FoundContainer[];
  /** Settles when the old nodes have exited, which may be during the next batch. */
  stopping?: Promise<unknown>;
}

/**
 * Brings the old nodes back and removes the new ones.
 *
 * @returns the error, with the outcome of the rollback as advice
 */
export async function rollBack(
  error: CliError,
  attempts: readonly Attempt[],
  context: DeployContext,
): Promise<CliError> {
  context.progress.note(`${error.message}; rolling back`);
  let advice: Text[] = [
    'The deploy was rolled back: the new nodes were removed, and the previous release is in place.',
  ];
  try {
    const { containers } = await context.read();
    const inOrder = (order: Order) => attempts.filter((attempt) => attempt.order === order);
    // One after the other, the failed one first, so that the other nodes keep serving.
    for (const attempt of inOrder('stop-first').reverse()) await rollBackStopFirst(attempt, context);
    await rollBackStartFirst(inOrder('start-first'), context);
    const kept = keptVolumesText(unusedVolumes(containers, (await context.read()).containers));
    advice = [...advice, ...kept.split('\n').filter((line) => line !== '')];
  } catch (second) {
    if (!(second instanceof CliError)) throw second;
    advice = [msg`The rollback failed: ${second.message}. See ${suggest('ps')}.`];
  }
  return error.withAdvice(...advice);
}

/** The new nodes are gone before the old ones start, so that two never run on one volume. */
async function rollBackStopFirst(attempt: Attempt, context: DeployContext): Promise<void> {
  await removeNew([attempt], context);
  await restore([attempt], context);
}

/** New nodes that have taken over keep serving until the old ones are ready. */
async function rollBackStartFirst(attempts: readonly Attempt[], context: DeployContext): Promise<void> {
  const takenOver = attempts.filter(({ retired }) => retired.length > 0);
  const others = attempts.filter((attempt) => !takenOver.includes(attempt));
  await all([removeNew(others, context), restore(takenOver, context)], (step) => step);
  await removeNew(takenOver, context);
}

async function restore(attempts: readonly Attempt[], context: DeployContext): Promise<void> {
  // A node that is still exiting can be neither undrained nor started.
  await Promise.allSettled(attempts.map(({ stopping }) => stopping));
  const retired = await refreshed(
    attempts.flatMap((attempt) => attempt.retired),
    context,
  );
  await all(retired, (container) => restoreNode(container, context));
  await untilReady(
    attempts.flatMap(({ awaited }) => awaited.map(({ node }) => node)),
    context,
  );
}

async function removeNew(attempts: readonly Attempt[], context: DeployContext): Promise<void> {
  const nodes = attempts.flatMap(({ newNodes }) => newNodes);
  const { containers } = await context.read();
  const leaving = containers.filter(({ node }) => nodes.includes(node));
  await all(leaving, async (container) => {
    await stop(container, context);
    await context.engine.remove(container.id);
    context.progress.done(displayName(container), 'removed (rollback)');
  });
}
