import { displayName, type FoundContainer } from '../model/container.ts';
import { isLeaving, leavingName } from '../model/labels.ts';
import { keepLogs } from '../state/kept-logs.ts';
import { readStatus, workerState } from '../state/node-status.ts';
import { all, within } from '../support/async.ts';
import { refreshed, stop } from './containers.ts';
import type { StepContext } from './step-context.ts';
import type { OperationOf } from './steps.ts';

/** A worker that takes longer to stop is in a job, for which neither a rollback nor another command has to wait. */
export const JOB_PATIENCE_MS = 5_000;

export async function removeAll(
  { containers, why, mayLeave, discardsLogs, unlessDisplaced = [] }: Omit<OperationOf<'remove'>, 'do'>,
  context: StepContext,
): Promise<void> {
  const { journal } = context;
  if (unlessDisplaced.some(({ id }) => journal.displaced.has(id))) return;
  const found = (await refreshed(containers, context)).filter(({ node }) => !journal.leaving.has(node));
  const stopped = await all(found, async (container) => {
    const stopping = stop(container, context);
    if (!(mayLeave && (await isInJob(container, stopping, context))))
      return [{ container, how: await stopping }];
    await markLeaving(container, context);
    journal.leaving.set(container.node, () => finishLeaving(container, stopping, why, context));
    return [];
  });
  await removeStopped(stopped.flat(), why, context, discardsLogs);
}

async function removeStopped(
  stopped: readonly { readonly container: FoundContainer; readonly how: string }[],
  why: string | undefined,
  context: StepContext,
  discardsLogs = false,
): Promise<void> {
  const containers = stopped.map(({ container }) => container);
  // Neither waits for the other, so that a look at the files does not prolong the deploy.
  const savingLogs = discardsLogs ? undefined : keepLogs(context, containers);
  await all(stopped, async ({ container, how }) => {
    const isKept =
      (await Promise.resolve(context.beforeRemoval?.(container, context)).finally(() => savingLogs)) === true;
    if (!isKept) await context.engine.remove(container.id);
    const before = how && why !== 'rollback' ? `${how} and ` : '';
    const after = isKept ? '; its files are kept' : '';
    if (why !== undefined) context.progress.done(displayName(container), `${before}removed (${why})${after}`);
  });
}

/** Compose would count a renamed container as one of its service, so its containers are always awaited. */
async function isInJob(
  container: FoundContainer,
  stopping: Promise<unknown>,
  { engine, clock }: StepContext,
): Promise<boolean> {
  if (container.role !== 'backend' || container.isByHand || isLeaving(container)) return false;
  if (await within(clock, JOB_PATIENCE_MS, Promise.allSettled([stopping]))) return false;
  // An exec can fail in many ways while its container exits, and `stopping` reports an engine that fails.
  const status = await readStatus(engine, container).catch(() => undefined);
  return workerState(status) !== undefined && status?.phase === 'draining';
}

/** The engine completes the stop even if this command dies. The next change then removes the container. */
async function markLeaving(
  { id, name, node }: FoundContainer,
  { engine, progress }: StepContext,
): Promise<void> {
  await engine.setRestartPolicy(id, 'no');
  await engine.rename(id, leavingName(name));
  progress.done(node, 'takes no new jobs, and exits after its current one');
}

/** This runs without the lock, so another command may remove the container first. */
async function finishLeaving(
  container: FoundContainer,
  stopping: Promise<string>,
  why: string | undefined,
  context: StepContext,
): Promise<void> {
  await Promise.allSettled([stopping]);
  if ((await refreshed([container], context)).length > 0)
    await removeStopped([{ container, how: await stopping }], why, context);
}
