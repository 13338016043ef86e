/** The one executor: how a step runs, and how it is rolled back. */

import { CliError, isRecoverable } from '../model/errors.ts';
import { keptVolumesText, unusedVolumes, withHolders } from '../state/volumes/unused.ts';
import { all } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';
import { drainOld, restore, retire } from './displace.ts';
import { holdingRequests } from './hold.ts';
import { removeAll } from './remove.ts';
import { awaitNodes, awaitPlain, createOnly, startAll } from './start.ts';
import type { StepContext } from './step-context.ts';
import type { Operation, Step } from './steps.ts';
import { takeTurns } from './turns.ts';
import { Watch } from './watch.ts';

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
    const unused = unusedVolumes(containers, (await context.read()).all);
    const kept = keptVolumesText(await withHolders(unused, context));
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

/** The only other reason for an abort is a lost lock, in which case another command is changing the cluster. */
function isInterrupted({ signal }: StepContext): boolean {
  return signal.aborted && !(signal.reason instanceof CliError);
}
