/** Chooses the snapshots that `rollcall restore` uses. */
import type { Snapshot } from '@rollcall/backup';
import { CliError } from '../../model/errors.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { msg, suggest } from '../../support/message.ts';
import { deployedBackups } from '../backups/deployed.ts';
import { listSnapshots } from '../backups/program.ts';
import { requireWorkload } from './desired.ts';
import type { RestoreTarget } from './stage.ts';
import { keptVolumes } from './swap.ts';

/** @param ids complete or abbreviated @throws CliError `BACKUP_ABSENT`, `USAGE` */
export function snapshotsById(ids: readonly string[], snapshots: readonly Snapshot[]): Snapshot[] {
  return ids.map((id) => {
    const [found, other] = snapshots.filter((each) => each.id.startsWith(id));
    if (found && !other) return found;
    throw new CliError(
      found ? 'USAGE' : 'BACKUP_ABSENT',
      found ? `several snapshots start with ${id}` : `the app has no snapshot ${id}`,
      {
        advice: msg`${suggest('backups')} lists the IDs.`,
      },
    );
  });
}

/**
 * @param named the snapshots that the user has chosen
 * @param snapshots newest first
 * @throws CliError `BACKUP_ABSENT`, `USAGE`
 */
export function snapshotFor(
  service: string,
  named: readonly Snapshot[],
  snapshots: readonly Snapshot[],
): Snapshot {
  const isOwn = (each: Snapshot) => each.service === service;
  const [chosen = snapshots.find(isOwn), second] = new Set(named.filter(isOwn));
  if (second) throw new CliError('USAGE', `--snapshot names several snapshots of ${service}`);
  if (chosen) return chosen;
  throw new CliError('BACKUP_ABSENT', `the repository has no snapshot of ${service}`, {
    advice: msg`Nothing was changed. See ${suggest('backups')}, and name the services to restore.`,
  });
}

interface Choice {
  /** By default, those of the IDs, or else all. */
  readonly services: readonly string[];
  readonly ids: readonly string[];
  readonly isCheck: boolean;
}

/** @throws CliError `BACKUP_ABSENT`, `BACKUP_FAILED`, `SERVICE_UNKNOWN`, `USAGE` */
export async function chooseTargets(
  { services, ids, isCheck }: Choice,
  context: DriverContext,
): Promise<RestoreTarget[]> {
  const [any] = deployedBackups(context, services);
  const { snapshots = [] } = any ? await listSnapshots(any.spec, context) : {};
  const named = snapshotsById(ids, snapshots);
  const wanted = services.length > 0 ? services : named.map(({ service }) => service);
  const stray = named.find(({ service }) => !wanted.includes(service));
  if (stray)
    throw new CliError(
      'USAGE',
      `the snapshot ${stray.id.slice(0, 8)} belongs to ${stray.service}, not to ${wanted.join(' or ')}`,
    );
  const backups = deployedBackups(context, wanted);
  for (const service of new Set(wanted.length > 0 ? [] : snapshots.map((each) => each.service))) {
    if (!backups.some(({ spec }) => spec.backup.service === service))
      context.progress.warn(`${service} has snapshots, but is left out, because it is no longer backed up.`);
  }
  const targets = backups.flatMap((backup): RestoreTarget[] => {
    const { service, kind } = backup.spec.backup;
    const isCertificates = kind === 'certificates';
    if (isCertificates && !isCheck && wanted.length > 0)
      throw new CliError(
        'USAGE',
        'certificates are only restored to a new server; running balancers renew their own',
      );
    if (
      isCertificates &&
      wanted.length === 0 &&
      !(isCheck && snapshots.some((each) => each.service === service))
    )
      return [];
    const snapshot = snapshotFor(service, named, snapshots);
    const workload = isCertificates ? undefined : requireWorkload(service, context);
    return [{ workload, backup, snapshot, latest: snapshotFor(service, [], snapshots) }];
  });
  if (targets.length > 0) return targets;
  throw new CliError('BACKUP_ABSENT', `no service of ${context.name} is backed up`);
}

/** Finds the last restore of these services, or the one with this volume. @throws CliError `VOLUME_ABSENT` */
export async function chooseKept(
  services: readonly string[],
  volume: string | undefined,
  context: DriverContext,
) {
  const all = await keptVolumes(context);
  const found = all.find(
    (each) => each.kept === (volume ?? each.kept) && services.every((name) => each.services.includes(name)),
  );
  if (found) return found;
  const subject = services.join(' and ') || context.name;
  throw new CliError(
    'VOLUME_ABSENT',
    `${volume ?? 'the server'} has no data from before a restore of ${subject}`,
    {
      advice: [
        ...all.map((each) => `${each.kept} has that of ${each.services.join(', ')}.`),
        msg`To restore a snapshot instead, see ${suggest('backups')}.`,
      ],
    },
  );
}
