/** One backup of one service: the guards, the snapshot, its verification, retention, and the restore test. */
import { rm, stat, writeFile } from 'node:fs/promises';
import { SCHEDULE_DIRECTORY } from '@rollcall/backend';
import { REQUESTED_FILE } from '@rollcall/schedule';
import { unlessCollapsed } from './comparison/collapse.ts';
import { type BackupConfig, FILES_DIRECTORY, STATE_DIRECTORY } from './config.ts';
import { BackupError, hasCode } from './errors.ts';
import { checkContent, checkOrigin, lastEqual, ownIdentity } from './lineage.ts';
import { isAwaited, withLock } from './lock.ts';
import type { Chunks } from './program.ts';
import { readRecord, updateRecord } from './record.ts';
import { CACHE_DIRECTORY } from './repository/access.ts';
import { findDamage, withdrawUnlessWhole } from './repository/integrity.ts';
import type { Restic } from './repository/restic.ts';
import { applyRetention } from './repository/retention.ts';
import { saveDump, saveFiles, type Target } from './repository/save.ts';
import { filesTag, listSnapshots, type StoredSnapshot, tagsOf } from './repository/snapshots.ts';
import { makeScratch, recordingFailure, removeScratch, testIfDue } from './restore-test/run.ts';
import { isForRelease, type Reason, type Result } from './results.ts';
import { filesIn, ignoreMissing, surveyVolumes } from './sources/files.ts';
import { databaseOf, dumpName } from './sources/kinds.ts';
import { otherVolumes } from './sources/other-volumes.ts';
import { rejectNewDamage, removeCopies, surveySqlite } from './sources/sqlite.ts';
import { sqliteWarnings } from './sources/sqlite-files.ts';
import { shortage } from './space.ts';

/** This covers a database that is restarting. */
const CONNECT_WAIT_MS = 15_000;
const MAX_CACHE_BYTES = 256 * 2 ** 20;
/** A scheduled backup outlasts a busy host, and the 30 minutes of an abandoned lock. For any other, someone is waiting. */
const WAITS_MS = {
  scheduled: { response: 120_000, save: 35 * 60_000, retention: 30 * 60_000 },
  manual: { response: 40_000, save: 5 * 60_000, retention: 0 },
  deploy: { response: 40_000, save: 60_000, retention: 0 },
  rehearsal: { response: 40_000, save: 60_000, retention: 0 },
};

interface Request {
  readonly reason: Reason;
  /** Skips the guards. */
  readonly force: boolean;
  readonly signal: AbortSignal;
}

/** Waits for any other backup of the service on this server. */
export async function backUp(
  restic: Restic,
  config: BackupConfig,
  request: Request,
): Promise<Result<'backup'>> {
  const { reason, signal } = request;
  const givesWay = () => reason === 'scheduled' && isAwaited();
  return await withLock(STATE_DIRECTORY, signal, async () => {
    try {
      // A killed run may have left it.
      await removeScratch();
      return await recordingFailure(config, backUpAlone(restic.with(signal, givesWay), config, request));
    } catch (error) {
      // The run is repeated after the command to which it has given way.
      if (hasCode(error, 'LOCKED') && givesWay())
        await writeFile(`${SCHEDULE_DIRECTORY}/${REQUESTED_FILE}`, '');
      throw error;
    } finally {
      await removeScratch();
      await freeSpace();
    }
  });
}

async function backUpAlone(
  restic: Restic,
  config: BackupConfig,
  { reason, force, signal }: Request,
): Promise<Result<'backup'>> {
  const { app, service, source } = config;
  const identity = await ownIdentity();
  const waits = WAITS_MS[reason];
  const all = await listSnapshots(restic, app, { timeoutMs: waits.response });
  const earlier = all.filter((each) => each.service === service);
  const [latest] = earlier;
  if (latest && !force) checkOrigin(identity, latest);
  const guarded = latest?.lineage === identity.lineage && !force ? latest : undefined;
  const startedAt = performance.now();
  const { content, warnings, damaged, save } = await openSource(
    config,
    signal,
    guarded && lastEqual(identity, earlier),
  );
  if (guarded) await rejectNewDamage(restic, guarded.id, damaged);
  // Each kind measures its content in its own way, but an empty source is empty in all of them.
  if (latest && !force && (latest.kind === source.kind || content === 'none'))
    checkContent(identity, latest, content);

  const { lineage, origin } = identity;
  const targetFor = (tags: readonly string[], parent: string | undefined): Target => {
    // restic would choose the parent by its paths, which all services share.
    const from = parent && latest?.origin === origin ? `--parent=${parent}` : '--force';
    return { restic, app, args: [`--host=${app}`, `--tag=${tags.join()}`, from], lockWaitMs: waits.save };
  };
  // Their failure must not prevent the dump.
  const [others] = await Promise.allSettled([
    saveOtherVolumes(config, targetFor([filesTag({ service, lineage })], latest?.files)),
  ]);
  if (
    others.status === 'rejected' &&
    (hasCode(others.reason, 'LOCKED') || hasCode(others.reason, 'UNREACHABLE'))
  )
    throw others.reason;
  const files = others.status === 'fulfilled' ? others.value : undefined;
  const description = {
    service,
    kind: source.kind,
    reason,
    lineage,
    origin,
    content,
    ...(files && { files }),
  };
  const target = targetFor(tagsOf(description), latest?.id);
  const snapshot: StoredSnapshot = { ...description, ...(await save(target)), isEmpty: content === 'none' };
  await updateRecord({ saveSeconds: (performance.now() - startedAt - restic.lockedMs) / 1000 });

  const damage = await findDamage(target);
  // A check does not read packs, so only the record knows of one that a restore test has found corrupt.
  if (damage || (await readRecord()).failure?.code === 'DAMAGED')
    await withdrawUnlessWhole(target, [snapshot.id, ...(files ? [files] : [])]);
  // Retention must not replace the snapshots that have those files.
  if (others.status === 'rejected') throw others.reason;
  // A deploy has what it needs, and the next scheduled backup raises the alert.
  if (damage && isForRelease(reason))
    return {
      snapshot,
      warnings: [...warnings, 'This snapshot is whole, but the repository is damaged.'],
      hasFailedTest: true,
    };
  if (damage)
    throw new BackupError(
      'DAMAGED',
      `the new snapshot ${snapshot.id.slice(0, 8)} is whole\n${damage.detail}`,
    );

  const more = await applyRetention(restic, config, snapshot, earlier, waits.retention);
  await removeCopies();
  const hasFailedTest = await testIfDue(target, config, snapshot, signal);
  return { snapshot, warnings: [...warnings, ...more], hasFailedTest };
}

/** @returns the ID of their snapshot */
async function saveOtherVolumes({ source }: BackupConfig, target: Target): Promise<string | undefined> {
  const files = 'host' in source ? await otherVolumes() : undefined;
  return files && (await saveFiles(target, files)).id;
}

/** @param latest the snapshot with which a custom dump is compared */
async function openSource(config: BackupConfig, signal: AbortSignal, latest: StoredSnapshot | undefined) {
  const options = { signal, failure: 'DUMP_FAILED' } as const;
  const database = databaseOf(config.source, options);
  if (database) {
    await database.connect(CONNECT_WAIT_MS);
    const isCompared = config.source.kind === 'custom' && latest?.kind === 'custom';
    const save = (target: Target) => {
      const [name, dump] = [dumpName(config), database.dump()];
      if (!isCompared) return saveDump(target, name, dump);
      const measure = async (each: Chunks) => database.measure(each, await makeScratch());
      const measureLatest = async () => {
        // It may be copied to the disk.
        const lack = shortage(STATE_DIRECTORY, latest.bytes);
        if (lack) throw lack;
        return await measure(target.restic.stream(['dump', '--no-lock', latest.id, `/${name}`]));
      };
      return saveDump(target, name, unlessCollapsed(dump, latest, { measure, measureLatest }));
    };
    return { ...(await database.survey()), damaged: [], save };
  }
  const files =
    config.source.kind === 'sqlite'
      ? await surveySqlite(options)
      : { ...(await surveyVolumes()), damaged: [], warnings: await sqliteWarnings(FILES_DIRECTORY, signal) };
  return { ...files, save: (target: Target) => saveFiles(target, files) };
}

/** restic has no limit for its cache, and pruning fills it with the metadata of every app in the repository. */
async function freeSpace(): Promise<void> {
  await removeCopies();
  let bytes = 0;
  for await (const path of filesIn(CACHE_DIRECTORY))
    bytes += (await stat(path).catch(ignoreMissing))?.size ?? 0;
  if (bytes > MAX_CACHE_BYTES) await rm(CACHE_DIRECTORY, { recursive: true, force: true });
}
