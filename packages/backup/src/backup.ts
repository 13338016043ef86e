/** One backup of one service: the guards, the snapshot, and then retention. */
import { rm, stat } from 'node:fs/promises';
import { type BackupConfig, FILES_DIRECTORY, STATE_DIRECTORY } from './config.ts';
import { checkContent, checkOrigin, ownIdentity } from './lineage.ts';
import { withLock } from './lock.ts';
import { CACHE_DIRECTORY } from './repository/access.ts';
import type { Restic } from './repository/restic.ts';
import { applyRetention } from './repository/retention.ts';
import { saveDump, saveFiles, type Target } from './repository/save.ts';
import { listSnapshots, tagsOf } from './repository/snapshots.ts';
import type { Reason, Result } from './results.ts';
import { filesIn, ignoreMissing, surveyVolumes } from './sources/files.ts';
import { databaseOf, dumpName } from './sources/kinds.ts';
import { rejectNewDamage, removeCopies, surveySqlite } from './sources/sqlite.ts';
import { sqliteWarnings } from './sources/sqlite-files.ts';

/** This covers a database that is restarting. */
const CONNECT_WAIT_MS = 15_000;
const MAX_CACHE_BYTES = 256 * 2 ** 20;
/** A scheduled backup outlasts a busy host, and the 30 minutes of an abandoned lock. For any other, someone is waiting. */
const WAITS_MS = {
  scheduled: { response: 120_000, save: 35 * 60_000, retention: 30 * 60_000 },
  other: { response: 40_000, save: 5 * 60_000, retention: 0 },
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
  return await withLock(STATE_DIRECTORY, request.signal, () =>
    backUpAlone(restic, config, request).finally(freeSpace),
  );
}

async function backUpAlone(
  restic: Restic,
  config: BackupConfig,
  { reason, force, signal }: Request,
): Promise<Result<'backup'>> {
  const { app, service, source } = config;
  const identity = await ownIdentity();
  const waits = WAITS_MS[reason === 'scheduled' ? reason : 'other'];
  const all = await listSnapshots(restic, app, { timeoutMs: waits.response });
  const earlier = all.filter((each) => each.service === service);
  const [latest] = earlier;
  if (latest && !force) checkOrigin(identity, latest);
  const { content, warnings, damaged, save } = await openSource(config, signal);
  if (latest?.lineage === identity.lineage && !force) await rejectNewDamage(restic, latest.id, damaged);
  // Each kind measures its content in its own way, but an empty source is empty in all of them.
  if (latest && !force && (latest.kind === source.kind || content === 'none'))
    checkContent(identity, latest, content);

  const { lineage, origin } = identity;
  const description = { service, kind: source.kind, reason, lineage, origin, content };
  const args = [`--host=${app}`, `--tag=${tagsOf(description).join()}`];
  // restic would choose the parent by its paths, which all services share.
  args.push(latest?.origin === origin ? `--parent=${latest.id}` : '--force');
  const saved = await save({ restic, app, args, lockWaitMs: waits.save });
  const snapshot = { ...description, ...saved, isEmpty: content === 'none' };
  const more = await applyRetention(restic, config, snapshot, earlier, waits.retention);
  return { snapshot, warnings: [...warnings, ...more] };
}

async function openSource(config: BackupConfig, signal: AbortSignal) {
  const options = { signal, failure: 'DUMP_FAILED' } as const;
  const database = databaseOf(config.source, options);
  if (database) {
    await database.connect(CONNECT_WAIT_MS);
    const save = (target: Target) => saveDump(target, dumpName(config), database.dump());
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
