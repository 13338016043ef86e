/** The steps of a restore. See docs/internals/restore.md. */

import type { SwapReport } from '@rollcall/backup';
import { type Change, otherChange } from '../../execute/change.ts';
import { finishJobs } from '../../execute/job.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call, type Operation, type Step } from '../../execute/steps.ts';
import { isDump } from '../../model/built-in.ts';
import { type Risk, riskyChanges } from '../../model/risk.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Placement } from '../../plan/scheduler.ts';
import { containersOf } from '../../state/workload.ts';
import { BackupHold } from '../backups/operations.ts';
import { keepSecrets } from './pruned.ts';
import { markRestore, type RestoreRecord, removeScratch, type WriterWorkload } from './record.ts';
import {
  adoptSnapshots,
  commit,
  discard,
  goBack,
  goBackUnlessServing,
  resume,
  tolerating,
  undoneBy,
} from './settle.ts';
import { snapshotText } from './snapshot-text.ts';
import { type RestoreTarget, stage, withNewData } from './stage.ts';
import { createKept, runSwap, type StagedPart, stagedFromKept } from './swap.ts';
import { isRouted, rejectOtherWriters, splitWriters, startWriters, stopWriters } from './writers.ts';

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

export function snapshotChange(action: string, { snapshot, file }: RestoreTarget): Change {
  return otherChange(action, snapshot.service, file ? `the file ${file.path}` : snapshotText(snapshot));
}

export function restoreRisks({ record, targets }: DesiredRestore): Risk[] {
  return riskyChanges([
    `The data of ${record.services.join(', ')} is replaced, and the services that use it are unavailable in the meantime`,
    ...targets.flatMap(({ snapshot }) =>
      snapshot.isEmpty ? `The snapshot of ${snapshot.service} is empty` : [],
    ),
    ...targets.flatMap(({ snapshot: { service, kind }, file }) =>
      file?.isDown && isDump(kind)
        ? `${service} is not running, so it also loses its other databases and accounts`
        : [],
    ),
  ]).map((risk) => ({ ...risk, needsConsent: true }));
}

export function restoringApp(restore: DesiredRestore): DesiredApp {
  return { restore: (placement) => planRestore(restore, placement) };
}

export function planRestore(restore: DesiredRestore, placement: Placement): Step[] {
  const { mode, record, writers } = restore;
  const { jobs, servers } = splitWriters(writers);
  const holds = servers.filter(isRouted).map(({ service }) => service);
  if (mode === 'resume') {
    const changes = [otherChange('finish', 'an interrupted restore', ...record.services)];
    return [
      { changes, holds, operations: [call('resume', (context) => resume(restore, placement, context))] },
    ];
  }

  let parts: StagedPart[] = [];
  let swapped: SwapReport | undefined;
  const staging: Step = {
    changes: changesOf(restore),
    operations: [
      call('finish jobs', finishJobs),
      call('stage', async (context) => {
        await markRestore(record, context);
        await keepSecrets(record, context);
        parts = await stageAll(restore, context);
        if (mode !== 'check') await runSwap('status', { parts, checksSpace: true }, context);
      }),
    ],
    ...undoneBy(discard, 'nothing was changed'),
  };
  if (mode === 'check') return [{ ...staging, cleanup: [call('remove scratch', discard)] }];

  const undone = undoneBy(
    (context) => (swapped ? goBackUnlessServing : goBack)(restore, placement, context),
    'the old data is in place',
  );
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
    swapped = await runSwap('apply', { parts, kept: record.kept }, context);
    await removeScratch(context);
  });
  // A restore test gives way to whoever asks for its node's lock.
  const postponeTests = call('await backups', async (context) => {
    const hold = new BackupHold(
      jobs
        .filter(({ spec }) => spec.backup)
        .flatMap((job) => containersOf(job, context.containers))
        .filter(({ state }) => state === 'running'),
    );
    await hold.take(context).finally(() => hold.release());
  });
  const guard = (operations: Operation[], isRequired: boolean) =>
    isRequired ? operations : tolerating(operations);
  return [
    staging,
    { operations: [postponeTests, ...stopWriters(jobs, placement)], ...undone },
    {
      holds,
      operations: [
        ...stopWriters(servers, placement),
        swap,
        ...startWriters(servers, record.migrates, placement, guard),
      ],
      ...undone,
      cleanup: [
        ...adoptSnapshots(restore, placement),
        ...startWriters(jobs, record.migrates, placement, tolerating),
        call('commit', (context) => commit(record, swapped?.hasKept !== false, context)),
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
  const dumped = targets.flatMap(({ snapshot }) => (isDump(snapshot.kind) ? snapshot.service : []));
  return await withNewData(staged, dumped, context);
}
