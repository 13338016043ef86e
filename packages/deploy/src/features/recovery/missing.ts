/** The rule for every command that starts a service: it does not start without data that the backups have. */
import type { Result, Snapshot } from '@rollcall/backup';
import { CliError } from '../../model/errors.ts';
import type { Text } from '../../support/message.ts';
import { BackupFailure } from '../backups/program.ts';
import { snapshotText } from '../restore/snapshot-text.ts';
import type { Presence } from './presence.ts';

interface Lost extends Presence {
  readonly latest: Snapshot;
}

/** Reads the repository only if data is missing, so that its outage blocks nothing else. @throws CliError `BACKUP_FAILED` */
export async function listIfMissing(
  data: readonly Presence[],
  list: () => Promise<Result<'list'>>,
): Promise<Result<'list'>> {
  const missing = data.filter(({ state }) => state !== 'present').map(({ service }) => service);
  if (missing.length === 0) return { exists: true, snapshots: [] };
  return await list().catch((error: unknown) => {
    if (!(error instanceof BackupFailure)) throw error;
    throw error.withAdvice(
      `Nothing was changed. The server has no data of ${missing.join(' or ')}, so the command must first look for backups.`,
    );
  });
}

/** @param snapshots newest first */
export function lostData(data: readonly Presence[], snapshots: readonly Snapshot[]): Lost[] {
  return data.flatMap((each) => {
    const latest = each.state !== 'present' && snapshots.find(({ service }) => service === each.service);
    return latest && !(latest.isEmpty && each.state === 'empty') ? [{ ...each, latest }] : [];
  });
}

export function dataMissing(lost: readonly Lost[], advice: readonly Text[]): CliError {
  const names = lost.map(({ service }) => service).join(' and ');
  return new CliError('DATA_MISSING', `${names} would start without the data that the backups have`, {
    advice: [...lost.map(({ service, latest }) => `  ${service}: ${snapshotText(latest)}`), ...advice],
  });
}

export function startEmptyOptions(data: readonly Presence[]): string {
  return data.map(({ service }) => `--start-empty ${service}`).join(' ');
}
