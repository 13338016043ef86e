/** The steps of a restore. See docs/internals/restore.md. */
import { runBackupProgram } from '../backups/program.ts';
import { isRecoverable, runSteps } from '../execute/execute.ts';
import { finishJobs } from '../execute/job.ts';
import type { StepContext } from '../execute/step-context.ts';
import { all } from '../model/async.ts';
import { isNamedWorker } from '../model/endpoints.ts';
import { CliError, Interruption } from '../model/errors.ts';
import { msg, suggest } from '../model/message.ts';
import { HOLDER_LABEL, oneOffContainers } from '../model/one-off.ts';
import { hasSchedule } from '../model/schedule.ts';
import { type Change, otherChange } from '../plan/changes.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { Placement } from '../plan/scheduler.ts';
import { call, type Operation, type Step } from '../plan/steps.ts';
import { type Risk, riskyChanges } from '../risks/risk.ts';
import { markerName, markRestore, type RestoreRecord, removeScratch, SCRATCH_LABEL } from './record.ts';
import { holdsDump, type RestoreTarget, stage, withNewData } from './stage.ts';
import { createKept, runSwap, type StagedPart, stagedFromKept } from './swap.ts';
import { rejectOtherWriters, startWriters, stopWriters, type WriterWorkload } from './writers.ts';

export interface DesiredRestore {
  /** `check` stops before anything changes. `fill` is for a server on which the data is not in use yet. */
  readonly mode: 'restore' | 'check' | 'fill' | 'resume';
  readonly record: RestoreRecord;
  readonly writers: readonly WriterWorkload[];
  readonly targets: readonly RestoreTarget[];
  /** The volume of an earlier restore, which is the source instead of snapshots. */
  readonly undoes?: string;
  /** Receives what each snapshot contained, by service. */
  readonly summaries?: Map<string, string>;
}

export function snapshotText({ id, time }: RestoreTarget['snapshot']): string {
  return `snapshot ${id.slice(0, 8)} of ${time.slice(0, 19).replace('T', ' ')} UTC`;
}

export function snapshotChange(action: string, { snapshot }: RestoreTarget): Change {
  return otherChange(action, snapshot.service, snapshotText(snapshot));
}

export function restoreRisks({ record, targets }: DesiredRestore): Risk[] {
  return riskyChanges([
    `The data of ${record.services.join(', ')} is replaced, and the services that use it are unavailable in the meantime`,
    ...targets.flatMap(({ snapshot }) =>
      snapshot.isEmpty ? `The snapshot of ${snapshot.service} is empty` : [],
    ),
  ]);
}

export function restoringApp(restore: DesiredRestore): DesiredApp {
  return { restore: (placement) => planRestore(restore, placement) };
}

export function planRestore(restore: DesiredRestore, placement: Placement): Step[] {
  const { mode, record, writers } = restore;
  // A run may be long, so jobs stop while the site is up. They start last, so that rejected data is never backed up.
  const jobs = writers.filter(({ spec }) => hasSchedule(spec));
  const servers = writers.filter((each) => !jobs.includes(each));
  const holds = servers
    .filter(({ role, spec }) => role === 'backend' && !isNamedWorker(spec))
    .map(({ service }) => service);
  if (mode === 'resume') {
    const changes = [otherChange('finish', 'an interrupted restore', ...record.services)];
    return [
      { changes, holds, operations: [call('resume', (context) => resume(restore, placement, context))] },
    ];
  }

  let parts: StagedPart[] = [];
  let hasKept = true;
  const staging: Step = {
    changes: changesOf(restore),
    operations: [
      call('finish jobs', finishJobs),
      call('stage', async (context) => {
        await markRestore(record, context);
        parts = await stageAll(restore, context);
      }),
    ],
    ...undoneBy(discard, 'nothing was changed'),
  };
  if (mode === 'check') return [{ ...staging, cleanup: [call('remove scratch', discard)] }];

  const undone = undoneBy((context) => goBack(restore, placement, context), 'the old data is in place');
  const swap = call('swap', async (context) => {
    // The app's other services may mount other subpaths of a volume.
    rejectOtherWriters(
      parts,
      placement.observed.containers
        .filter((each) => !writers.some(({ service }) => service === each.service))
        .map(({ id }) => id),
      await context.read(),
    );
    await createKept(record, context);
    context.progress.waiting('the data to be replaced');
    ({ hasKept } = await runSwap('apply', { parts, kept: record.kept }, context));
    await removeScratch(context);
  });
  const guard = (operations: Operation[], isRequired: boolean) =>
    isRequired ? operations : tolerating(operations);
  return [
    staging,
    { operations: stopWriters(jobs, placement), ...undone },
    {
      holds,
      operations: [
        ...stopWriters(servers, placement),
        swap,
        ...startWriters(servers, record.migrates, placement, guard),
      ],
      ...undone,
      cleanup: [
        ...(mode === 'restore' ? restore.targets : []).flatMap(({ backup, snapshot }) =>
          tolerating([
            call('adopt', async (context) =>
              runBackupProgram(
                {
                  spec: { ...backup.spec, labels: { [SCRATCH_LABEL]: context.name } },
                  imageId: await context.imageOf(backup),
                },
                'adopt',
                [snapshot.id],
                context,
              ),
            ),
          ]),
        ),
        ...startWriters(jobs, record.migrates, placement, tolerating),
        call('commit', (context) => commit(record, hasKept, context)),
      ],
    },
  ];
}

function changesOf({ mode, record, targets, writers, undoes }: DesiredRestore): Change[] {
  if (mode === 'check') return targets.map((each) => snapshotChange('check', each));
  const active = writers.filter(({ nodes }) => nodes.length > 0);
  const migrating = writers.filter(
    ({ spec, count }) => record.migrates && count > 0 && (spec.isJob || spec.beforeDeploy),
  );
  return [
    ...active
      .filter(({ spec }) => !spec.isJob)
      .map(({ service }) => otherChange('stop', service, 'while the data is replaced')),
    otherChange('keep', 'the current data', `in the volume ${record.kept}`),
    ...targets.map((each) => snapshotChange('restore', each)),
    ...(undoes
      ? record.services.map((service) => otherChange('restore', service, `from the volume ${undoes}`))
      : []),
    ...migrating.map(({ service, spec }) =>
      otherChange('run', service, spec.isJob ? 'job' : 'before-deploy'),
    ),
  ];
}

async function stageAll(
  { record, targets, undoes, summaries }: DesiredRestore,
  context: StepContext,
): Promise<StagedPart[]> {
  const staged = undoes ? record.parts.map((part) => stagedFromKept(part, undoes)) : [];
  for (const target of targets) {
    const { service } = target.snapshot;
    const { parts, summary } = await stage(
      target,
      record.parts.filter((part) => part.service === service),
      context,
    );
    staged.push(...parts);
    summaries?.set(service, summary);
    context.progress.done(service, 'restored into scratch volumes');
  }
  const dumped = targets.flatMap(({ snapshot }) => (holdsDump(snapshot) ? snapshot.service : []));
  return await withNewData(staged, dumped, context);
}

/** New data that is complete stays, because services may have written to it since the interruption. */
async function resume(restore: DesiredRestore, placement: Placement, context: StepContext): Promise<void> {
  const { record, writers } = restore;
  const { phase, hasKept } = await haltSwap(record, context);
  if (phase !== 'replaced') {
    await goBack(restore, placement, context);
    return context.progress.note('the interrupted restore was canceled; the old data is in place');
  }
  await finishJobs({ ...context, ...(await context.read()) });
  await runSteps([{ operations: startWriters(writers, record.migrates, placement, tolerating) }], context);
  context.progress.note('the interrupted restore was completed');
  await commit(record, hasKept, context);
}

async function goBack(
  { record, writers }: DesiredRestore,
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
  await runSteps([{ operations: startWriters(writers, false, placement, tolerating) }], context);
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

async function discard(context: StepContext): Promise<void> {
  await removeScratch(context);
  await context.engine.remove(markerName(context.name));
}

async function commit({ kept }: RestoreRecord, hasKept: boolean, context: StepContext): Promise<void> {
  await discard(context);
  if (hasKept) context.progress.note(`the replaced data is kept in the volume ${kept}`);
  else await context.engine.removeVolume(kept);
}

/** Runs `undo` after a failure or Ctrl-C. Only the loss of the lock aborts it. */
function undoneBy(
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
function tolerating(operations: Operation[]): Operation[] {
  const run = (context: StepContext) =>
    runSteps([{ operations }], context).catch((error: unknown) => {
      if (!isRecoverable(error)) throw error;
      context.progress.warn(msg`${error.message}. See ${suggest('ps')}.`);
    });
  return [call('try', run)];
}
