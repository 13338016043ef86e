/** Proves on the server that the newest snapshot can be restored. */

import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type BackupConfig, STATE_DIRECTORY, TEST_INTERVALS } from '../config.ts';
import { BackupError, hasCode, RECORDED_ERRORS } from '../errors.ts';
import { isAwaited } from '../lock.ts';
import { readRecord, updateRecord } from '../record.ts';
import { redact } from '../redact.ts';
import { findDamage, readBack } from '../repository/integrity.ts';
import type { Target } from '../repository/save.ts';
import type { StoredSnapshot } from '../repository/snapshots.ts';
import { distinctBytes, download } from '../restore.ts';
import { isForRelease } from '../results.ts';
import { dumpName } from '../sources/kinds.ts';
import { shortage, watchingSpace } from '../space.ts';
import { loadIntoScratch } from './scratch-server.ts';

const SCRATCH = `${STATE_DIRECTORY}/scratch`;
/** Each test reads the next of these parts of the repository. */
const PARTS = 12;
/** Reading more files than this each week would show on the bill. */
const READ_BACK_BYTES = 5e9;
const DAY_MS = 86_400_000;
/** The last test finished some time after the start of its run. */
const SLACK_MS = DAY_MS / 2;
const POLL_MS = 500;

/**
 * A scheduled backup runs the test when it is due. After a failure, so does every backup but that of a deploy.
 *
 * @returns whether an earlier failure remains
 * @throws BackupError one of `RECORDED_ERRORS`
 */
export async function testIfDue(
  target: Target,
  config: BackupConfig,
  snapshot: StoredSnapshot,
  outer: AbortSignal,
): Promise<boolean> {
  const { restoreTest = 'weekly' } = config;
  const { passed: { at = 0, count = 0 } = {}, failure } = await readRecord();
  if (restoreTest === 'never') {
    await updateRecord({ failure: undefined });
    return false;
  }
  if (isForRelease(snapshot.reason)) return failure !== undefined;
  const isScheduled = snapshot.reason === 'scheduled';
  const isDue = isScheduled && Math.abs(Date.now() - at) > TEST_INTERVALS[restoreTest] * DAY_MS - SLACK_MS;
  if (!isDue && !failure) return false;

  const stopping = new AbortController();
  const signal = AbortSignal.any([outer, stopping.signal]);
  const yielding = setInterval(
    () => isScheduled && isAwaited() && stopping.abort(new BackupError('INTERRUPTED')),
    POLL_MS,
  );
  try {
    const reader = { ...target, restic: target.restic.with(signal) };
    const damage = await findDamage(reader, `${(count % PARTS) + 1}/${PARTS}`);
    if (damage) throw damage;
    // The load would otherwise be blamed on damage that has been repaired.
    if (failure?.code === 'DAMAGED') await updateRecord({ failure: { ...failure, code: 'TEST_FAILED' } });
    const summary = await restore(reader, config, snapshot, stopping, signal);
    await updateRecord({ passed: { at: Date.now(), count: count + 1, summary }, failure: undefined });
    console.error(`The restore test passed: ${summary}.`);
  } catch (thrown) {
    outer.throwIfAborted();
    const error: Error = stopping.signal.reason ?? thrown;
    if (!hasCode(error, 'INTERRUPTED')) throw asTestFailure(error);
    console.error('The restore test was postponed, because a command is waiting.');
    if (failure) throw new BackupError(failure.code, failure.message);
  } finally {
    clearInterval(yielding);
    await removeScratch();
  }
  return false;
}

/** A custom restore command does not run, because nothing keeps it from the live data. @returns what was restored */
async function restore(
  reader: Target,
  config: BackupConfig,
  { id, bytes, files }: StoredSnapshot,
  stopping: AbortController,
  signal: AbortSignal,
): Promise<string> {
  const { source } = config;
  if (!('host' in source)) {
    if (bytes > READ_BACK_BYTES) return 'only a sample was read';
    await readBack(reader, id);
    return source.kind === 'custom'
      ? 'the dump was read, but only `restore --check` loads it'
      : 'all files were read';
  }
  if (files && (await distinctBytes(reader.restic, files)) <= READ_BACK_BYTES) await readBack(reader, files);
  await makeScratch();
  // The dump, and at least as much for its tables.
  const lack = shortage(SCRATCH, 2 * bytes);
  if (lack) throw lack;
  return await watchingSpace(SCRATCH, stopping, async () => {
    const directory = join(SCRATCH, 'dump');
    // A lock keeps another client's retention from moving the data meanwhile.
    await reader.restic.runLocked(download(`${id}:/`, directory), reader.lockWaitMs);
    return await loadIntoScratch(source, join(directory, dumpName(config)), join(SCRATCH, 'server'), signal);
  });
}

function asTestFailure(error: Error): Error {
  if (hasCode(error, 'DAMAGED')) return error;
  const lacksRoom = hasCode(error, 'LOW_SPACE') || hasCode(error, 'NO_SPACE');
  return new BackupError(lacksRoom ? 'TEST_LOW_SPACE' : 'TEST_FAILED', error.message);
}

/** Keeps the details of a failure that `rollcall backups` explains. */
export async function recordingFailure<T>({ repository }: BackupConfig, work: Promise<T>): Promise<T> {
  return await work.catch(async (error: unknown) => {
    // A test that fails for another reason has not shown that known damage is gone.
    const isDamaged = (await readRecord()).failure?.code === 'DAMAGED';
    if (
      error instanceof BackupError &&
      RECORDED_ERRORS.includes(error.code) &&
      (!isDamaged || error.code === 'DAMAGED')
    )
      await updateRecord({ failure: { code: error.code, message: redact(error.detail ?? '', repository) } });
    throw error;
  });
}

/** @returns a directory that lasts until `removeScratch` */
export async function makeScratch(): Promise<string> {
  await mkdir(SCRATCH, { recursive: true });
  return SCRATCH;
}

/** A killed server's last processes may still be creating files. */
export async function removeScratch(): Promise<void> {
  await rm(SCRATCH, { recursive: true, force: true, maxRetries: 10 });
}
