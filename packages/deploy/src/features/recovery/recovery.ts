/** Keeps a deploy from starting a service without its data, and turns a deploy into a recovery. */
import type { Result } from '@rollcall/backup';
import { otherChange } from '../../execute/change.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call, type Step } from '../../execute/steps.ts';
import { CliError } from '../../model/errors.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { NO_RELEASE, pendingRelease } from '../../state/pending.ts';
import type { History } from '../../state/releases/history.ts';
import type { Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import { backupsAmong, requireBackedUp } from '../backups/deployed.ts';
import { takeBackup } from '../backups/operations.ts';
import { BackupFailure, runBackupProgram } from '../backups/program.ts';
import type { Deployed } from '../releases/transaction.ts';
import { fillVolumes } from '../restore/fill.ts';
import { type Decision, decideDeploy, decideRecovery, type RecoveryRequest } from './decide.ts';
import { listIfMissing } from './missing.ts';
import { type BackedUp, contentOf, findPresence } from './presence.ts';

export interface DataRequest {
  readonly entries: readonly BackedUp[];
  readonly startEmpty: readonly string[];
  /** Undefined for a plain deploy. */
  readonly recovery: RecoveryRequest | undefined;
  /** A plain deploy only calls it if data is missing, so that an outage of the repository cannot block others. */
  list(): Promise<Result<'list'>>;
}

/** Whether the recovery of a whole app was interrupted. It stores its release before it removes its marker. */
export function isRecoveryUnfinished({ cluster, history }: Deployed): boolean {
  return history.app.recovering !== undefined && (!history.current || pendingRelease(cluster) === NO_RELEASE);
}

/** It changes nothing. @throws CliError `BACKUP_FAILED`, `DATA_MISSING`, or as `decideRecovery` */
export async function decideData(
  { entries, startEmpty, recovery, list }: DataRequest,
  state: Deployed,
): Promise<Decision> {
  const { cluster, history } = state;
  const { recovering } = history.app;
  requireBackedUp(
    startEmpty,
    entries.map(({ service }) => service),
  );
  const data = await all(entries, (each) => findPresence(each, recovering ?? [], cluster));
  const refilled = data.filter(({ service }) => recovery && !startEmpty.includes(service));
  await rejectHalfRestored(
    refilled.flatMap(({ sources }) => sources),
    state,
  );
  const isResumed = isRecoveryUnfinished(state);
  const situation = {
    app: cluster.name,
    data,
    startEmpty,
    hasRelease: history.current !== undefined && !isResumed,
    isResumed,
  };
  if (recovery) return decideRecovery(recovery, { ...situation, ...(await list()) });
  return decideDeploy({ ...situation, ...(await listIfMissing(data, list)) });
}

/** This also applies while backups are off, and to services that the user wants to start empty. */
async function rejectHalfRestored(
  refilled: readonly string[],
  { cluster, history }: Deployed,
): Promise<void> {
  for (const source of history.app.recovering ?? []) {
    if (refilled.includes(source) || (await contentOf(source, cluster.engine)) !== 'present') continue;
    throw new CliError('DATA_MISSING', `an unfinished recovery may have left incomplete data in ${source}`, {
      advice: msg`Run ${suggest('restore')} again. To give up the recovery, delete ${source} on the server.`,
    });
  }
}

/** Adds the steps that carry out a decision. They precede all of the app's containers. */
export function withData<App extends DesiredApp>(
  desired: App,
  { fills, restarts }: Decision,
  history: History,
): App {
  const { workloads = [], record } = desired;
  const backupsOf = (service: string) =>
    backupsAmong(workloads).filter(({ spec }) => spec.backup.service === service);
  const restarting = restarts.map(
    (service): Step => ({
      changes: [otherChange('start', service, 'empty', 'its earlier backups are kept')],
      operations: backupsOf(service).map((backup) => adopt(backup, [])),
    }),
  );
  const mark = (recovering: string[] | undefined) => history.setApp({ ...history.app, recovering });
  if (!fills || !record) {
    const givingUp = history.app.recovering?.length
      ? [{ operations: [call('give up recovery', () => mark(undefined))] }]
      : [];
    return { ...desired, provision: [...givingUp, ...restarting] };
  }

  const targets = fills.flatMap(({ snapshot, isPartial = false }) =>
    backupsOf(snapshot.service).map((backup) => {
      const isOwner = ({ service }: Workload) =>
        service === snapshot.service && backup.spec.backup.kind !== 'certificates';
      return { snapshot, isPartial, backup, workload: workloads.find(isOwner) };
    }),
  );
  // Data that was there before is covered by the journal of the swap, and must not look disposable.
  const vacant = fills.flatMap(({ sources, occupied }) => sources.filter((each) => !occupied.includes(each)));
  const finishing = [
    ...targets.map(({ backup, snapshot }) => adopt(backup, [snapshot.id])),
    call('mark as filled', () => mark([])),
  ];
  return {
    ...desired,
    isRecovery: true,
    skipsBackups: true,
    record: {
      ...record,
      begin: (changes) => record.begin(changes).then(() => mark(vacant)),
      commit: (context) => record.commit(context).then(() => takeFirstBackups(workloads, context)),
    },
    provision: [...restarting, ...fillVolumes(targets), { operations: finishing }],
  };
}

/** These lock out the old server, should it return. The app is up, so a failure is only a warning. */
async function takeFirstBackups(workloads: readonly Workload[], before: StepContext): Promise<void> {
  const context = { ...before, ...(await before.read()) };
  for (const backup of backupsAmong(workloads)) {
    try {
      await takeBackup(
        { ...backup, imageId: await context.imageOf(backup) },
        ['--reason', 'deploy'],
        context,
      );
    } catch (error) {
      if (!(error instanceof BackupFailure)) throw error;
      context.progress.warn(msg`${error.message}. Try it again with ${suggest('backup')}.`);
    }
  }
}

/** Allows this server's backups to follow those in the repository. */
function adopt(backup: Workload, args: readonly string[]) {
  return call('adopt backups', async (context) =>
    runBackupProgram({ spec: backup.spec, imageId: await context.imageOf(backup) }, 'adopt', args, context),
  );
}
