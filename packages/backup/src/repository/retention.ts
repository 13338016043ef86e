/** Removes the snapshots that a new one makes unnecessary: those of the same app, service, lineage and reason. */

import * as v from 'valibot';
import type { BackupConfig, Keep } from '../config.ts';
import { BackupError, hasCode } from '../errors.ts';
import { isForRelease, type Snapshot } from '../results.ts';
import { diagnose } from './diagnosis.ts';
import type { Restic } from './restic.ts';
import { filesTag, type StoredSnapshot } from './snapshots.ts';

/** A second manual backup must not replace that of the morning. */
const KEPT_UNSCHEDULED = 10;
const LOCK_WAIT_MS = 15_000;

const groups = v.array(v.object({ remove: v.nullable(v.array(v.object({ id: v.string() }))) }));

/**
 * @param earlier the service's complete snapshots before `saved`
 * @returns warnings
 */
export async function applyRetention(
  restic: Restic,
  { app, keep }: BackupConfig,
  saved: StoredSnapshot,
  earlier: readonly StoredSnapshot[],
  maxWaitMs: number,
): Promise<string[]> {
  const policy = policyFor(keep, saved.reason);
  const peers = earlier.filter(({ lineage, reason }) => lineage === saved.lineage && reason === saved.reason);
  if (!policy || peers.length < (policy.last || 1)) return [];
  try {
    const ids = await expired(restic, app, policy, saved);
    if (ids.length === 0) return [];
    // Removal needs the repository to itself. The wait grows with the backlog, so that a slower backup at the same
    // time each night cannot prevent it for good.
    const waitMs = Math.min(LOCK_WAIT_MS * ids.length ** 2, maxWaitMs);
    const files = await unusedFiles(restic, app, [saved, ...earlier], ids);
    // restic 0.18.0 exits with 0 if it cannot remove a snapshot, and `forget --prune` would still delete its data.
    const { stderr } = await restic.runLocked(['forget', ...ids, ...files], waitMs);
    if (stderr.includes('unable to remove')) throw new BackupError(diagnose(stderr), stderr);
    // A deploy does not wait for what the next scheduled backup does anyway.
    if (!isForRelease(saved.reason) || !earlier.some(({ reason }) => reason === 'scheduled'))
      await restic.runLocked(['prune'], waitMs);
    return [];
  } catch (error) {
    if (hasCode(error, 'LOCKED'))
      return ['The repository is in use, so a later backup will remove old snapshots.'];
    if (hasCode(error, 'ACCESS_DENIED'))
      return ['The repository is append-only, so old snapshots were not removed.'];
    throw new BackupError('RETENTION_FAILED', (error as Error).message);
  }
}

/** Returns undefined if every snapshot is kept. */
function policyFor(keep: Keep, reason: string): Keep | undefined {
  if (!Object.values(keep).some(Boolean)) return undefined;
  return reason === 'scheduled' ? keep : { ...keep, last: keep.last || KEPT_UNSCHEDULED };
}

async function expired(restic: Restic, app: string, policy: Keep, saved: Snapshot): Promise<string[]> {
  const { stdout } = await restic.run([
    ...['forget', '--dry-run', '--no-lock', '--group-by=host', `--host=${app}`],
    `--tag=service=${saved.service},lineage=${saved.lineage},reason=${saved.reason}`,
    ...Object.entries(policy).map(([period, count]) => `--keep-${period}=${count}`),
  ]);
  const ids = v.parse(groups, JSON.parse(stdout)).flatMap(({ remove }) => remove?.map(({ id }) => id) ?? []);
  // After the clock was set back, the new snapshot looks old.
  return ids.filter((id) => id !== saved.id);
}

/** The snapshots of a database's other volumes whose dump expires, or has failed. @param dumps newest first */
async function unusedFiles(
  restic: Restic,
  app: string,
  dumps: readonly [StoredSnapshot, ...StoredSnapshot[]],
  expiring: readonly string[],
): Promise<string[]> {
  if (!dumps.some(({ files }) => files)) return [];
  const { stdout } = await restic.run([
    'snapshots',
    '--no-lock',
    `--host=${app}`,
    `--tag=${filesTag(dumps[0])}`,
  ]);
  const used = dumps.filter(({ id }) => !expiring.includes(id)).map(({ files }) => files);
  const all = v.parse(v.array(v.object({ id: v.string() })), JSON.parse(stdout));
  return all.map(({ id }) => id).filter((id) => !used.includes(id));
}
