import { type FoundContainer, titleOf } from '../cluster/container.ts';
import type { Work } from '../cluster/work.ts';
import { CliError } from '../errors.ts';
import { untilReady } from '../readiness/wait.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/kept.ts';
import { all, bringBack, refreshed, stop } from './lifecycle.ts';
import type { Order } from './order.ts';

/** How far the replacement of one batch has come. */
export interface Attempt {
  readonly order: Order;
  /** They may not exist yet. */
  readonly newNodes: readonly string[];
  /** The old nodes that were stopped or drained. Empty while they still serve. */
  retired: readonly FoundContainer[];
  /** The old nodes that were ready until then. A rollback does not wait for the others. */
  awaited: readonly FoundContainer[];
}

/**
 * Brings the old nodes back and removes the new ones.
 *
 * @returns the error, with the outcome of the rollback as advice
 */
export async function rollBack(error: CliError, attempts: readonly Attempt[], work: Work): Promise<CliError> {
  work.progress.note(`${error.message}; rolling back`);
  let advice = [
    'The deploy was rolled back: the new nodes are removed, and all others are as they were before.',
  ];
  try {
    const { containers } = await work.read();
    const inOrder = (order: Order) => attempts.filter((attempt) => attempt.order === order);
    // One after the other, the failed one first, so that the other nodes keep serving.
    for (const attempt of inOrder('stop-first').reverse()) await rollBackStopFirst(attempt, work);
    await rollBackStartFirst(inOrder('start-first'), work);
    const kept = keptVolumesText(unusedVolumes(containers, (await work.read()).containers));
    advice = [...advice, ...kept.split('\n').filter((line) => line !== '')];
  } catch (second) {
    if (!(second instanceof CliError)) throw second;
    advice = [`The rollback failed: ${second.message}. See \`rollcall ps\`.`];
  }
  return new CliError(error.code, error.message, { advice: [...error.advice, ...advice], cause: error });
}

/** The new nodes are gone before the old ones start, so that two never run on one volume. */
async function rollBackStopFirst(attempt: Attempt, work: Work): Promise<void> {
  await removeNew([attempt], work);
  await restore([attempt], work);
}

/** New nodes that have taken over keep serving until the old ones are ready. */
async function rollBackStartFirst(attempts: readonly Attempt[], work: Work): Promise<void> {
  const takenOver = attempts.filter(({ retired }) => retired.length > 0);
  const others = attempts.filter((attempt) => !takenOver.includes(attempt));
  await all([removeNew(others, work), restore(takenOver, work)], (step) => step);
  await removeNew(takenOver, work);
}

async function restore(attempts: readonly Attempt[], work: Work): Promise<void> {
  const retired = await refreshed(
    attempts.flatMap((attempt) => attempt.retired),
    work,
  );
  await all(retired, (container) => bringBack(container, work));
  await untilReady(
    attempts.flatMap(({ awaited }) => awaited.map(({ node }) => node)),
    work,
  );
}

async function removeNew(attempts: readonly Attempt[], work: Work): Promise<void> {
  const nodes = attempts.flatMap(({ newNodes }) => newNodes);
  const { containers } = await work.read();
  const leaving = containers.filter(({ node }) => nodes.includes(node));
  await all(leaving, async (container) => {
    await stop(container, work);
    await work.engine.remove(container.id);
    work.progress.done(titleOf(container), 'removed again');
  });
}
