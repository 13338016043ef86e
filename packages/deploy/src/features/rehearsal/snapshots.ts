/** Chooses the snapshots that stand for production's data, and takes fresh ones where it can or must. */

import type { Snapshot } from '@rollcall/backup';
import { parseRecord, RECORD_FILE } from '@rollcall/backup/internal';
import { isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { containersOf } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import type { Backup } from '../backups/deployed.ts';
import { advising, takeBackup } from '../backups/operations.ts';
import { QUICK_SECONDS } from '../backups/plan.ts';
import { listSnapshots } from '../backups/program.ts';

/** The kinds whose tables a rehearsal compares. */
export const SQL_KINDS = ['postgres', 'mysql', 'sqlite'];

/** With a reason of their own, rehearsals do not displace the snapshot from before a migration. */
const FOR_REHEARSAL = ['--reason', 'deploy', 'rehearsal'];

type RunningBackup = Backup & { readonly imageId: string };

export interface ChosenSnapshot {
  readonly backup: Backup;
  readonly snapshot: Snapshot;
  /** The rehearsal has just taken it. */
  readonly isFresh: boolean;
}

/**
 * Why an existing snapshot may not stand for production's data; undefined if it does.
 *
 * Every restore, import and undo restarts the service's backup node. Its start needs no record that could be missing, and
 * has the same clock as the snapshot.
 *
 * @param nodeStart undefined if that node is not running
 */
export function doubtAbout(
  snapshot: Pick<Snapshot, 'kind' | 'isEmpty' | 'time'>,
  nodeStart: Date | undefined,
): string | undefined {
  // Many apps have no uploads yet.
  if (snapshot.isEmpty && snapshot.kind !== 'volumes') return 'is empty';
  if (nodeStart && nodeStart.getTime() <= Date.parse(snapshot.time)) return undefined;
  return 'may be from before a restore or an import';
}

/** Whether any of the snapshots that a migration is most likely to work on has data. Uploads or a cache cannot make up for tables. */
export function hasData(snapshots: readonly Pick<Snapshot, 'kind' | 'isEmpty'>[]): boolean {
  const groups = [SQL_KINDS, ['custom']].map((kinds) => snapshots.filter(({ kind }) => kinds.includes(kind)));
  return (groups.find((group) => group.length > 0) ?? snapshots).some(({ isEmpty }) => !isEmpty);
}

/**
 * An existing snapshot is only used if a backup is slow or skipped.
 *
 * @throws CliError `BACKUP_ABSENT`, `BACKUP_FAILED`, `REHEARSAL_FAILED`
 */
export async function chooseSnapshots(
  backups: readonly RunningBackup[],
  skipsBackups: boolean,
  context: DriverContext,
): Promise<ChosenSnapshot[]> {
  const nodes = await all(backups, async (backup) => ({ backup, ...(await readNode(backup, context)) }));
  const reusing = nodes.filter(({ saveSeconds }) => skipsBackups || saveSeconds >= QUICK_SECONDS);
  const { snapshots = [] } = reusing[0] ? await listSnapshots(reusing[0].backup.spec, context) : {};
  const chosen: ChosenSnapshot[] = [];
  for (const node of nodes) {
    const { backup, startedAt } = node;
    const { service } = backup.spec.backup;
    const newest = reusing.includes(node) ? snapshots.find((each) => each.service === service) : undefined;
    const doubt = newest && doubtAbout(newest, startedAt);
    if (newest && !doubt) chosen.push({ backup, snapshot: newest, isFresh: false });
    else if (skipsBackups) throw unusable(service, doubt);
    else {
      const snapshot = await takeBackup(backup, FOR_REHEARSAL, context).catch(
        advising('To rehearse on the newest snapshots instead, add --skip-backup.'),
      );
      chosen.push({ backup, snapshot, isFresh: true });
    }
  }
  return chosen;
}

async function readNode(backup: Backup, { containers, engine }: DriverContext) {
  const node = containersOf(backup, containers).find(isLive);
  if (!node) return { saveSeconds: 0, startedAt: undefined };
  const [record, { startedAt }] = await Promise.all([
    engine.readFile(node.id, RECORD_FILE),
    engine.life(node.id),
  ]);
  return { saveSeconds: parseRecord(record).saveSeconds ?? 0, startedAt };
}

function unusable(service: string, doubt: string | undefined): CliError {
  const advice = msg`Omit --skip-backup, or run ${suggest(`backup ${service}`)} first.`;
  return doubt
    ? new CliError(
        'REHEARSAL_FAILED',
        `cannot rehearse, because the newest snapshot of ${service} ${doubt}`,
        { advice },
      )
    : new CliError('BACKUP_ABSENT', `cannot rehearse, because ${service} has no snapshot`, { advice });
}
