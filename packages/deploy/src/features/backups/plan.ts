/** What backups add to a plan. */

import { isDeployed, otherChange, serviceChanges } from '../../execute/change.ts';
import { call, nested, type Step } from '../../execute/steps.ts';
import { holdsDatabase, isDump } from '../../model/built-in.ts';
import { isLive } from '../../model/container.ts';
import { type CliError, isRecoverable } from '../../model/errors.ts';
import { safeOrder } from '../../model/safe-order.ts';
import { planChanges } from '../../plan/changes.ts';
import type { Planning } from '../../plan/planning.ts';
import { mayBeDatabase } from '../../plan/risks/services.ts';
import { containersOf, type Workload } from '../../state/workload.ts';
import { type Backup, backupsAmong } from './deployed.ts';
import {
  advising,
  BackupHold,
  backUpBefore,
  SKIP_ADVICE,
  tryNewBackup,
  verifyRepository,
} from './operations.ts';
import { BackupFailure } from './program.ts';
import { BACKUP_SECRET, dataVolumes } from './spec.ts';

/** By default, a migration does not wait for a backup that takes longer. */
export const QUICK_SECONDS = 30;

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
  const isMigration = nested(steps).changes.some(({ action }) => action === 'run');
  const first = dueBackups(desired.workloads, planning).flatMap((backup) => {
    const target = targetOf(backup, planning);
    const isRequired = isDatabase(backup, planning) && changesImage(target, planning);
    if (isRequired || upgradesData(target, planning))
      return stepBefore(
        backup,
        'before its image changes',
        `${backup.spec.backup.service} keeps its image.`,
        isRequired || desired.backsUpFirst ? undefined : isOutage,
      );
    const migration = migrationSteps(backup, isMigration, planning);
    // A trial also serves the migration, but tolerates an outage.
    const isTrial = isUntried(backup, planning) && isTargetInPlace(backup, planning);
    return isTrial && !(desired.backsUpFirst && migration.length > 0) ? trialStep(backup) : migration;
  });
  const all = [...first, ...steps];
  const { changes, risks, operations } = nested(all);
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
      risks,
      operations: [call('hold backups', (context) => hold.take(context)), ...operations],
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

/** A team's own image may come from a registry too, and an outage must not block its releases. */
const isOutage = (error: CliError) =>
  error instanceof BackupFailure && ['UNREACHABLE', 'LOCKED'].includes(error.reason);

/** @param outcome follows an error that is not tolerated */
function stepBefore(
  backup: Backup,
  event: string,
  outcome: string,
  isTolerated?: (error: CliError) => boolean,
): Step {
  return backupStep(backup, event, (_, context) =>
    backUpBefore(backup, event, context).catch((error: unknown) => {
      if (!isRecoverable(error) || !isTolerated?.(error)) return advising(`${outcome} ${SKIP_ADVICE}`)(error);
      context.progress.warn(
        `${error.message}. The deploy continues, unless you set x-rollcall.backup.before-deploy to true.`,
      );
    }),
  );
}

/** An app that upgrades its volume at startup does the same to its database. */
function migrationSteps(backup: Backup, isMigration: boolean, planning: Planning): Step[] {
  const {
    desired: { workloads = [], backsUpFirst },
    observed,
  } = planning;
  const { service, kind } = backup.spec.backup;
  const event = 'before the migration';
  const upgrading = workloads.filter((each) => upgradesApp(each, planning));
  const isAffected =
    isMigration || upgrading.some(({ dependsOn }) => dependsOn.some((each) => each.service === service));
  const hasData = observed.containers.some(
    (each) =>
      each.service === service && each.state !== 'created' && (isDump(kind) || each.mounts.length > 0),
  );
  if (!isAffected || !hasData || kind === 'certificates' || backsUpFirst === false) return [];
  const step = stepBefore(backup, event, 'No migration has run.', () => !backsUpFirst);
  if (backsUpFirst) return [step];
  if (!holdsDatabase(kind)) return [];
  const seconds = observed.backupSeconds?.get(service) ?? 0;
  if (seconds >= QUICK_SECONDS) {
    const why = `its last backup took ${Math.round(seconds)} s`;
    return [
      {
        changes: [
          otherChange('skip', service, `no backup ${event}`, why, 'see x-rollcall.backup.before-deploy'),
        ],
        operations: [],
      },
    ];
  }
  return [step];
}

/** Whether a service with data gets an image that others have built. */
function upgradesApp(workload: Workload, planning: Planning): boolean {
  if (!workload.isPulled || workload.role !== 'backend' || planning.desired.backsUpFirst === false)
    return false;
  const old = containersOf(workload, planning.observed.containers);
  return (
    old.some(({ spec }) => spec && Object.keys(dataVolumes(spec)).length > 0) &&
    changesImage(workload, planning)
  );
}

/** The same for a service that is alone with its data. */
function upgradesData(workload: Workload | undefined, planning: Planning): boolean {
  if (!workload || !upgradesApp(workload, planning)) return false;
  const old = containersOf(workload, planning.observed.containers);
  return (workload.strategy?.order ?? safeOrder(old, old, workload.spec)) === 'stop-first';
}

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
function changesImage(target: Workload | undefined, planning: Planning): boolean {
  const own = planning.observed.containers.filter(
    ({ service, state }) => service === target?.service && state !== 'created',
  );
  const current = own.some(isLive) ? own.filter(isLive) : own;
  return current.length > 0 && current.every(({ imageId }) => imageId !== target?.imageId);
}
