import { tcpPortOf } from '@rollcall/membership';
import { finishJobs } from '../../execute/job.ts';
import { runSteps } from '../../execute/run-steps.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call, type Operation, type Step } from '../../execute/steps.ts';
import { isLive } from '../../model/container.ts';
import { CliError, Interruption, isRecoverable } from '../../model/errors.ts';
import { HOLDER_LABEL, oneOffContainers } from '../../model/one-off.ts';
import type { Placement } from '../../plan/scheduler.ts';
import { removeMarker, restoreMarker } from '../../state/markers.ts';
import { containersOf } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import { readyNow } from '../../verify/readiness/wait.ts';
import { runningBackups } from '../backups/deployed.ts';
import { runBackupProgram } from '../backups/program.ts';
import { recreatePruned } from './pruned.ts';
import { type RestoreRecord, removeScratch, SCRATCH_LABEL, type WriterWorkload } from './record.ts';
import { runSwap } from './swap.ts';
import { isRouted, splitWriters, startWriters, stopWriters } from './writers.ts';

interface Restoring {
  readonly record: RestoreRecord;
  readonly writers: readonly WriterWorkload[];
}

/**
 * Returns to the old data after the swap, unless that would discard what clients have written since.
 *
 * @throws CliError `RESTORE_FAILED` if the new data stays
 */
export async function goBackUnlessServing(
  restore: Restoring,
  placement: Placement,
  context: StepContext,
): Promise<void> {
  const { containers } = await context.read();
  const nodes = restore.writers
    // A database with a TCP route has to be up for the migrations.
    .filter((each) => isRouted(each) && !each.spec.routes?.some((route) => tcpPortOf(route) !== undefined))
    .flatMap((each) => containersOf(each, containers).filter(isLive));
  const [serving] = nodes.length > 0 ? await readyNow(nodes, context) : [];
  if (!serving) return await goBack(restore, placement, context);
  await resume(restore, placement, context);
  context.progress.warn(
    msg`The restored data stays. To return to the old data, run ${suggest('restore --undo')}.`,
  );
  throw new CliError('RESTORE_FAILED', `${serving.service} already serves clients with the restored data`);
}

/** New data that is complete stays, because services may have written to it since the interruption. */
export async function resume(restore: Restoring, placement: Placement, context: StepContext): Promise<void> {
  const { record, writers } = restore;
  const { phase, hasKept } = await haltSwap(record, context);
  if (phase !== 'replaced') {
    await goBack(restore, placement, context);
    return context.progress.note('the interrupted restore was canceled; the old data is in place');
  }
  await finishJobs({ ...context, ...(await context.read()) });
  const { jobs, servers } = splitWriters(writers);
  const start = (group: WriterWorkload[]) => startWriters(group, record.migrates, placement, tolerating);
  await runSteps(
    [{ operations: [...start(servers), ...adoptSnapshots(restore, placement), ...start(jobs)] }],
    context,
  );
  context.progress.note('the interrupted restore was completed');
  await commit(record, hasKept, context);
}

/**
 * Lets this server's backups continue from the restored snapshots. A server that has taken over since the restore began
 * keeps the backups, because its snapshots are newer than `latest`.
 */
export function adoptSnapshots(
  { record: { snapshots = [] }, writers }: Restoring,
  placement: Placement,
): Operation[] {
  return snapshots.flatMap(({ service, id, latest }) =>
    tolerating([
      call('adopt', async (step) => {
        await recreatePruned(writers, placement, step);
        const context = { ...step, ...(await step.read()) };
        const backup = runningBackups(context).find(({ spec }) => spec.backup.service === service);
        if (!backup) return;
        const spec = { ...backup.spec, labels: { [SCRATCH_LABEL]: context.name } };
        await runBackupProgram({ ...backup, spec }, 'adopt', [id, latest], context);
      }),
    ]),
  );
}

export async function goBack(
  { record, writers }: Restoring,
  placement: Placement,
  context: StepContext,
): Promise<void> {
  const { name, engine, progress } = context;
  const { phase } = await haltSwap(record, context);
  if (phase !== 'keeping' && phase !== 'reverted') {
    // A migration of the rejected data must not continue on the old data.
    const hooks = oneOffContainers(name, (await context.read()).all).filter(
      ({ labels }) => !(HOLDER_LABEL in labels),
    );
    await all(hooks, ({ id }) => engine.remove(id));
    await runSteps([{ operations: stopWriters(writers, placement) }], context);
    progress.waiting('the old data to be put back');
    await runSwap('revert', record, context).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw error.withAdvice(
        msg`The volume ${record.kept} has all of it. Fix the cause, and run ${suggest('restore --resume')}.`,
      );
    });
  }
  // The services may need the space.
  await engine.removeVolume(record.kept);
  const asBefore = writers.map((each) => (each.wasDown ? { ...each, nodes: [] } : each));
  await runSteps([{ operations: startWriters(asBefore, false, placement, tolerating) }], context);
  await discard(context);
}

/** Removes the scratch containers and volumes, and reads how far the swap has come. */
async function haltSwap(record: RestoreRecord, context: StepContext) {
  await removeScratch(context);
  const hasBegun = await context.engine.volumes.exists(record.kept);
  return hasBegun
    ? await runSwap('status', record, context)
    : ({ phase: 'keeping', hasKept: false } as const);
}

export async function discard(context: StepContext): Promise<void> {
  await removeScratch(context);
  await removeMarker(restoreMarker(context.name), context);
}

export async function commit({ kept }: RestoreRecord, hasKept: boolean, context: StepContext): Promise<void> {
  await discard(context);
  if (hasKept) context.progress.note(`the replaced data is kept in the volume ${kept}`);
  else await context.engine.removeVolume(kept);
}

/** Runs `undo` after a failure or Ctrl-C. Only the loss of the lock aborts it. */
export function undoneBy(
  undo: (context: StepContext) => Promise<void>,
  outcome: string,
): Pick<Step, 'rollback' | 'onInterrupt'> {
  const operations = [
    call('undo', async ({ signal, ...context }) => {
      const lost = new AbortController();
      signal.addEventListener('abort', () => signal.reason instanceof CliError && lost.abort(signal.reason));
      if (signal.reason instanceof CliError) throw signal.reason;
      if (signal.aborted) context.progress.note('interrupted; canceling the restore');
      await undo({ ...context, signal: lost.signal });
      if (signal.aborted) throw new Interruption(outcome);
    }),
  ];
  return {
    rollback: { operations, outcome: `The restore was canceled, and ${outcome}.` },
    onInterrupt: operations,
  };
}

/** A service that does not start must not keep the others stopped, or block the commands that could repair it. */
export function tolerating(operations: Operation[]): Operation[] {
  const run = (context: StepContext) =>
    runSteps([{ operations }], context).catch((error: unknown) => {
      if (!isRecoverable(error)) throw error;
      context.progress.warn(msg`${error.message}. See ${suggest('ps')}.`);
    });
  return [call('try', run)];
}
