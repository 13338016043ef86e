/** What backups add to a plan. */

import { isDump } from '../model/built-in.ts';
import { isLive } from '../model/container.ts';
import { isDeployed, otherChange, planChanges, serviceChanges } from '../plan/changes.ts';
import type { Planning } from '../plan/planning.ts';
import { call, type Step } from '../plan/steps.ts';
import { containersOf, type Workload } from '../plan/workload.ts';
import { mayBeDatabase } from '../risks/services.ts';
import { type Backup, backupsAmong } from './deployed.ts';
import { BackupHold, backUpOldImage, tryNewBackup, verifyRepository } from './operations.ts';
import { BACKUP_SECRET } from './spec.ts';

/** An ordinary deploy does not contact the repository, so an outage cannot block it. */
export function planRepositoryCheck(planning: Planning): Step[] {
  const backup = backupsAmong(planning.desired.workloads).find((each) => hasNewConfig(each, planning));
  if (!backup || planning.desired.isRecovery) return [];
  const operations = [call('verify repository', (context) => verifyRepository(backup, context))];
  return [{ changes: [otherChange('check', 'the backup repository')], operations }];
}

/** Precedes the steps with the backups that they need, and keeps scheduled dumps from the databases that they stop. */
export function withBackups(steps: readonly Step[], planning: Planning): readonly Step[] {
  const { desired, observed } = planning;
  if (desired.skipsBackups || desired.whole === 'rollback') return steps;
  const first = dueBackups(desired.workloads, planning).flatMap((backup) => {
    if (changesDatabaseImage(backup, planning))
      return backupStep(backup, 'before its image changes', backUpOldImage);
    return isUntried(backup, planning) && isTargetInPlace(backup, planning) ? trialStep(backup) : [];
  });
  const all = [...first, ...steps];
  const changes = all.flatMap((step) => step.changes ?? []);
  const { containers: restarted = [], dependents = [] } = desired.restart ?? {};
  const stopped = [...serviceChanges(changes), ...restarted, ...dependents].map(({ service }) => service);
  const nodes = observed.containers.filter(
    ({ spec, state }) =>
      state === 'running' &&
      spec?.backup &&
      isDump(spec.backup.kind) &&
      stopped.includes(spec.backup.service),
  );
  if (nodes.length === 0) return all;
  const hold = new BackupHold(nodes);
  return [
    {
      changes,
      risks: all.flatMap((step) => step.risks ?? []),
      operations: [
        call('hold backups', (context) => hold.take(context)),
        { do: 'together', branches: [all] },
      ],
      always: [call('release backups', async () => hold.release())],
    },
  ];
}

/** The trials that had to wait for their services. A node is only deployed after its trial, so a failed one is repeated. */
export function planLateTrials(workloads: readonly Workload[], planning: Planning): Step[] {
  return dueBackups(workloads, planning)
    .filter((backup) => isUntried(backup, planning) && !isTargetInPlace(backup, planning))
    .map(trialStep);
}

function dueBackups(workloads: readonly Workload[] | undefined, planning: Planning): Backup[] {
  const { whole, deploysImage, skipsBackups } = planning.desired;
  if ((whole !== 'deploy' && !deploysImage) || skipsBackups) return [];
  return backupsAmong(workloads).filter((each) => targetOf(each, planning)?.count !== 0);
}

const trialStep = (backup: Backup) => backupStep(backup, 'to test its new backup settings', tryNewBackup);

function backupStep(backup: Backup, why: string, run: typeof tryNewBackup): Step {
  return {
    changes: [otherChange('back up', backup.spec.backup.service, why)],
    operations: [call('back up', (context) => run(backup, context))],
  };
}

function targetOf({ spec }: Backup, { desired }: Planning): Workload | undefined {
  return desired.workloads?.find(({ service }) => service === spec.backup.service);
}

function hasNewConfig(backup: Backup, { observed }: Planning): boolean {
  const version = backup.spec.secrets?.[BACKUP_SECRET];
  return !containersOf(backup, observed.containers).some(
    ({ spec }) => spec?.secrets?.[BACKUP_SECRET] === version,
  );
}

/** Other nodes are the app itself, whose image changes with every release. */
function isDatabase(backup: Backup, planning: Planning): boolean {
  const target = targetOf(backup, planning);
  if (!target || target.spec.isJob) return false;
  return ['postgres', 'mysql'].includes(backup.spec.backup.kind) || mayBeDatabase(target);
}

/** A database's node also changes with its login, its client and its networks. */
function isUntried(backup: Backup, planning: Planning): boolean {
  if (!planning.desired.whole) return false;
  if (hasNewConfig(backup, planning)) return true;
  return (
    isDatabase(backup, planning) && planChanges([backup], [], planning.observed.containers).some(isDeployed)
  );
}

function isTargetInPlace(backup: Backup, planning: Planning): boolean {
  const target = targetOf(backup, planning);
  return target !== undefined && planChanges([target], [], planning.observed.containers).length === 0;
}

/** After an interrupted deploy, the new image may have the data already. */
function changesDatabaseImage(backup: Backup, planning: Planning): boolean {
  const target = targetOf(backup, planning);
  const own = planning.observed.containers.filter(
    ({ service, state }) => service === target?.service && state !== 'created',
  );
  const current = own.some(isLive) ? own.filter(isLive) : own;
  return (
    isDatabase(backup, planning) &&
    current.length > 0 &&
    current.every(({ imageId }) => imageId !== target?.imageId)
  );
}
