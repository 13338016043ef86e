/** What the backup nodes have recorded: how long a backup takes, and when a restore last worked. */

import { BACKUP_ERRORS, STATE_DIRECTORY } from '@rollcall/backup';
import { type BackupRecord, parseRecord, RECORD_FILE } from '@rollcall/backup/internal';
import { holdsDatabase } from '../../model/built-in.ts';
import { newestNode } from '../../model/nodes.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { RestoreTest } from '../../state/overview/overview.ts';
import { readJob } from '../../state/scheduled-jobs.ts';
import { all } from '../../support/async.ts';
import { runningBackups } from './deployed.ts';
import { BackupFailure } from './program.ts';

/** `rollcall restore` writes this one, because only the node may write its record. */
const RESTORED_FILE = `${STATE_DIRECTORY}/restored.json`;

function backupNodes(cluster: Cluster) {
  return runningBackups(cluster).flatMap(({ service: job, spec: { backup } }) => {
    const node = newestNode(cluster.containers, job);
    return node ? [{ ...backup, job, id: node.id }] : [];
  });
}

/** A node may be removed while it is read. */
async function readRecord(id: string, file: string, { engine }: Cluster): Promise<BackupRecord> {
  return parseRecord(await engine.readFile(id, file).catch(() => undefined));
}

export async function readBackupSeconds(
  { whole, workloads = [] }: DesiredApp,
  cluster: Cluster,
): Promise<Map<string, number>> {
  const mayMigrate =
    whole === 'deploy' &&
    workloads.some(
      ({ spec, role, isPulled }) => spec.isJob || spec.beforeDeploy || (isPulled && role === 'backend'),
    );
  const entries = await all(
    mayMigrate ? backupNodes(cluster).filter(({ kind }) => holdsDatabase(kind)) : [],
    async ({ id, job, service }) => {
      const { saveSeconds } = await readRecord(id, RECORD_FILE, cluster);
      if (saveSeconds !== undefined) return [service, saveSeconds] as const;
      // A node of an earlier version only has its runs.
      const { runs = [] } = (await readJob(cluster, job)).active?.status ?? {};
      const { startedAt = 0, endedAt = startedAt } =
        runs.find(({ outcome }) => outcome === 'succeeded') ?? {};
      return [service, (endedAt - startedAt) / 1000] as const;
    },
  );
  return new Map(entries);
}

export async function readRestoreTests(cluster: Cluster): Promise<RestoreTest[]> {
  return await all(backupNodes(cluster), async ({ id, job, service }) => {
    const records = await all([RECORD_FILE, RESTORED_FILE], (file) => readRecord(id, file, cluster));
    const [passed] = records.flatMap((each) => each.passed ?? []).sort((a, b) => b.at - a.at);
    const { code, message = '' } = records[0]?.failure ?? {};
    return {
      service,
      job,
      passedAt: passed ? new Date(passed.at).toISOString() : null,
      summary: passed?.summary ?? null,
      failure: code
        ? {
            cause: BACKUP_ERRORS[code],
            advice: new BackupFailure('backup', service, code, message, job).adviceText,
          }
        : null,
    };
  });
}

/** The restore is over, so nothing here fails it. @param summaries what was restored, by service */
export async function recordRestores(
  summaries: ReadonlyMap<string, string>,
  cluster: Cluster,
): Promise<void> {
  const writing = backupNodes(cluster).map(async ({ id, service }) => {
    const summary = summaries.get(service);
    if (summary === undefined) return;
    const record: BackupRecord = { passed: { at: Date.now(), count: 1, summary } };
    await cluster.engine.putFile(id, {
      path: RESTORED_FILE,
      content: JSON.stringify(record),
      mode: 0o600,
      owner: 0,
    });
  });
  await Promise.allSettled(writing);
}
