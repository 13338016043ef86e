/** The one executor. Every command that changes a cluster ends here. */

import type { DriverContext } from '../driver.ts';
import { all } from '../model/async.ts';
import type { Spec } from '../model/container.ts';
import { CliError, type CliErrorCode, Interruption } from '../model/errors.ts';
import { msg, suggest } from '../model/message.ts';
import { type CheckedPlan, checkedPlan } from '../plan/checked-plan.ts';
import type { Failure } from '../plan/desired.ts';
import type { Operation, Step } from '../plan/steps.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import { drainOld, restore, retire } from './displace.ts';
import { holdingRequests } from './hold.ts';
import { removeAll } from './remove.ts';
import { awaitNodes, awaitPlain, createOnly, startAll } from './start.ts';
import { Journal, type StepContext } from './step-context.ts';
import { takeTurns } from './turns.ts';
import { Watch } from './watch.ts';

/** After these errors, the command can no longer change the cluster. */
const FINAL: readonly CliErrorCode[] = ['ENGINE_ABSENT', 'CLUSTER_TAKEN_OVER'];

/**
 * Runs a plan under the cluster's lock. It releases the lock before it waits for workers that are still in a job.
 *
 * @throws CliError the cause of a failure, with the outcome of the rollback as advice
 */
export async function execute(plan: CheckedPlan, context: DriverContext): Promise<void> {
  const { desired, steps, changes } = plan;
  const journal = new Journal();
  const stepContext = await beginExecution(plan, journal, context);
  let isOpen = false;
  try {
    for (const step of steps) {
      if (step.release === 'commit') isOpen = false;
      await runSteps([step], stepContext);
      if (step.release === 'begin') isOpen = true;
    }
  } catch (error) {
    if (!isOpen || !isRecoverable(error) || !desired.record?.recover) throw error;
    const apply: Failure['apply'] = async (fallback, cluster) => {
      // The release has served before, and there is nothing better to fall back to.
      const again = { ...context, ...cluster, watchMs: 0, renewsVolumes: false };
      const back = await checkedPlan(fallback, again);
      await runSteps(back.steps, await beginExecution(back, new Journal(), again));
    };
    throw await desired.record.recover({ error, changes, progress: context.progress, apply });
  }
  if (journal.leaving.size > 0) await awaitLeaving(stepContext);
}

/** @throws Interruption at once on Ctrl-C, because the workers exit without this command */
async function awaitLeaving({ journal, progress, signal, unlock }: StepContext): Promise<void> {
  await unlock({ isFinal: true });
  const nodes = [...journal.leaving.keys()].join(', ');
  progress.waiting(`the last job of ${nodes}; Ctrl-C does not affect it`);
  await new Promise((resolve, reject) => {
    const interrupt = () =>
      reject(new Interruption(`the change is complete, and the last job of ${nodes} continues`));
    if (signal.aborted) return interrupt();
    signal.addEventListener('abort', interrupt, { once: true });
    all([...journal.leaving.values()], (finish) => finish()).then(resolve, reject);
  });
}

async function beginExecution(
  { desired, secrets, beforeRemoval }: CheckedPlan,
  journal: Journal,
  context: DriverContext,
): Promise<StepContext> {
  const images = new Map<Spec, Promise<string>>();
  const imageOf: StepContext['imageOf'] = async ({ role, spec, imageId }) => {
    if (imageId) return imageId;
    const image = images.get(spec) ?? context.driver.imageFor({ role, spec });
    images.set(spec, image);
    return await image;
  };
  const isRollback = desired.whole === 'rollback';
  return {
    ...context,
    secrets,
    isRollback,
    journal,
    imageOf,
    beforeRemoval,
    watch: await Watch.start([], context),
  };
}

export async function runSteps(steps: readonly Step[], outer: StepContext): Promise<void> {
  for (const step of steps) {
    const { baseline, holds = [], cleanup = [], always = [], awaitingRoutes = outer.awaitingRoutes } = step;
    const routed = { ...outer, awaitingRoutes };
    const context = baseline ? { ...routed, watch: await Watch.start(baseline, routed) } : routed;
    try {
      await holdingRequests(holds, context, () => attempt(step, context));
      await runOperations(cleanup, context);
    } catch (error) {
      if (isRecoverable(error) || isInterrupted(context)) await runOperations(always, context);
      throw error;
    }
    await runOperations(always, context);
  }
}

async function attempt(
  { operations, rollback, onInterrupt = [] }: Step,
  context: StepContext,
): Promise<void> {
  try {
    for (const operation of operations) {
      if (!(operation.do === 'start' && operation.closesGap)) context.signal.throwIfAborted();
      await runOperation(operation, context);
    }
  } catch (error) {
    // A node that is still exiting can be neither undrained nor started, by this command or the next.
    await Promise.allSettled([context.journal.stopping]);
    if (isInterrupted(context)) await runOperations(onInterrupt, context);
    throw rollback && isRecoverable(error) ? await rollBack(error, rollback, context) : error;
  }
}

/** @returns the error, with the outcome of the rollback as advice */
async function rollBack(
  error: CliError,
  { operations, subject, outcome }: NonNullable<Step['rollback']>,
  context: StepContext,
): Promise<CliError> {
  context.progress.note(`${error.message}; rolling back${subject ? ` ${subject}` : ''}`);
  try {
    const { containers } = await context.read();
    // No other service may start while this one waits for its old containers.
    const { turn, ...alone } = context;
    turn?.report(false);
    await runOperations(operations, { ...alone, watch: await Watch.start([], alone) });
    const kept = keptVolumesText(unusedVolumes(containers, (await context.read()).all));
    return error.withAdvice(outcome, ...kept.split('\n').filter((line) => line !== ''));
  } catch (second) {
    if (!(second instanceof CliError) || second.code === 'CLUSTER_TAKEN_OVER') throw second;
    return error.withAdvice(msg`The rollback failed: ${second.message}. See ${suggest('ps')}.`);
  }
}

async function runOperations(operations: readonly Operation[], context: StepContext): Promise<void> {
  for (const operation of operations) await runOperation(operation, context);
}

function runOperation(operation: Operation, context: StepContext): Promise<unknown> {
  switch (operation.do) {
    case 'create':
      return all(operation.containers, (each) => createOnly(each, context));
    case 'start':
      return startAll(operation, context);
    case 'await':
      return awaitNodes(operation, context);
    case 'await plain':
      return awaitPlain(operation, context);
    case 'verify':
      return context.watch.verify(operation.nodes, operation);
    case 'drain':
      return drainOld(operation, context);
    case 'retire':
      return retire(operation, context);
    case 'restore':
      return restore(operation, context);
    case 'remove':
      return removeAll(operation, context);
    case 'together': {
      const { branches, turns } = operation;
      if (!turns) return all(branches, (steps) => runSteps(steps, context));
      return takeTurns(turns, context.clock, (index, turn) =>
        runSteps(branches[index] ?? [], { ...context, turn }),
      );
    }
    case 'call':
      return operation.run(context);
  }
}

export function isRecoverable(error: unknown): error is CliError {
  return error instanceof CliError && !FINAL.includes(error.code);
}

/** The only other reason for an abort is a lost lock, in which case another command is changing the cluster. */
function isInterrupted({ signal }: StepContext): boolean {
  return signal.aborted && !(signal.reason instanceof CliError);
}
