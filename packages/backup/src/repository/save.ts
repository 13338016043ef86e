/** Saves one snapshot, and makes sure that a partial one is never listed. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, statfsSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import * as v from 'valibot';
import { BackupError } from '../errors.ts';
import { literal } from '../paths.ts';
import { BUSYBOX, type Chunks } from '../program.ts';
import type { Snapshot } from '../results.ts';
import { NoResponse, type Restic, ResticError } from './restic.ts';
import { INCOMPLETE_TAG, markerTag } from './snapshots.ts';

/**
 * The command from which restic reads. It requests the dump, relays it, and succeeds only if this process then confirms
 * it. So there is no snapshot if either the dump or this process dies.
 *
 * BusyBox's `cat` uses sendfile, which locks the pipe while the dump stalls. Not even SIGKILL would stop restic then.
 */
const RELAY = `echo >&4 && ${BUSYBOX} dd bs=64k status=none <&3 && read -r confirmation <&4`;
const STALL_CHECK_MS = 20_000;
const MAX_STALL_MS = 15 * 60_000;
/** restic assembles several packs of 16 MiB in /tmp. */
const PACK_BYTES = 128 * 2 ** 20;

export interface Target {
  readonly restic: Restic;
  readonly app: string;
  readonly args: readonly string[];
  readonly lockWaitMs: number;
}

export interface Files {
  readonly directory: string;
  /** Relative to `directory`. They become the top level of the snapshot. */
  readonly names: readonly string[];
  /** Absolute paths. */
  readonly excluded: readonly string[];
}

type Saved = Pick<Snapshot, 'id' | 'time' | 'bytes'>;

export async function saveDump(
  { restic, args, lockWaitMs }: Target,
  name: string,
  dump: Chunks,
): Promise<Saved> {
  let failure: unknown;
  const attach = (child: ChildProcess, stop: (reason: Error) => void) => {
    const [data, control] = [child.stdio[3] as Duplex, child.stdio[4] as Duplex];
    for (const socket of [data, control]) {
      // If restic has gone, its own error has the reason.
      socket.on('error', () => {});
      child.once('exit', () => socket.destroy());
    }
    control.once('data', async () => {
      try {
        await pipeline(watched(notEmpty(dump), stop), data);
        control.end('\n');
      } catch (error) {
        if (error instanceof BackupError) failure = error;
        control.destroy();
      }
    });
  };
  const input = [`--stdin-filename=${name}`, '--stdin-from-command', '--', BUSYBOX, 'sh', '-c', RELAY];
  try {
    return summaryOf((await restic.runLocked(['backup', ...args, ...input], lockWaitMs, { attach })).stdout);
  } catch (error) {
    throw failure ?? error;
  }
}

/** If restic 0.18.0 cannot write a temporary file, it stops reading and hangs without a message. */
async function* watched(dump: Chunks, stop: (reason: Error) => void): Chunks {
  for await (const chunk of dump) {
    const since = performance.now();
    const timer = setInterval(() => {
      // In an image without /tmp, restic uses a directory on the root file system.
      const { bavail, bsize } = statfsSync(existsSync('/tmp') ? '/tmp' : '/');
      if (bavail * bsize < PACK_BYTES) stop(new BackupError('NO_SPACE', 'restic has no room in /tmp'));
      else if (performance.now() - since > MAX_STALL_MS) stop(new NoResponse());
    }, STALL_CHECK_MS).unref();
    try {
      yield chunk;
    } finally {
      clearInterval(timer);
    }
  }
}

async function* notEmpty(dump: Chunks): Chunks {
  let length = 0;
  for await (const chunk of dump) {
    length += chunk.length;
    yield chunk;
  }
  if (length === 0) throw new BackupError('DUMP_FAILED', 'the command wrote nothing to stdout');
}

export async function saveFiles(target: Target, files: Files, isRepeated = false): Promise<Saved> {
  const { restic, args, lockWaitMs } = target;
  const excludes = files.excluded.map((path) => `--exclude=${literal(path)}`);
  const command = ['backup', ...args, '--no-scan', ...excludes, ...files.names];
  try {
    return summaryOf((await restic.runLocked(command, lockWaitMs, { cwd: files.directory })).stdout);
  } catch (error) {
    if (!(error instanceof ResticError) || error.code !== 'INCOMPLETE') throw error;
    // restic has saved the readable files, which may be the last copy from a failing disk.
    const { id } = summaryOf(error.stdout);
    if (await withdraw(target, id)) {
      // After a repair of the index, restic reports each file that it has saved again as an error.
      if (!isRepeated && error.message.includes('storing the file again'))
        return await saveFiles(target, files, true);
      throw error;
    }
    const advice = `The incomplete snapshot is still listed. Remove it with \`restic forget ${id.slice(0, 8)}\`.`;
    throw new BackupError('INCOMPLETE', `${error.detail}\n${advice}`);
  }
}

/**
 * Without its tags, a snapshot takes no part in restores or retention. But `tag` has to wait for every other backup in
 * the repository, so an empty snapshot marks it first.
 *
 * @returns whether it is no longer listed
 */
export async function withdraw({ restic, app, lockWaitMs }: Target, id: string): Promise<boolean> {
  const succeeds = (...args: string[]) =>
    restic.runLocked(args, lockWaitMs).then(
      () => true,
      () => false,
    );
  const isMarked = await succeeds('backup', `--host=${app}`, `--tag=${markerTag(id)}`, '/dev/null');
  return (await succeeds('tag', `--set=${INCOMPLETE_TAG}`, id)) || isMarked;
}

const summary = v.object({
  snapshot_id: v.string(),
  backup_start: v.string(),
  total_bytes_processed: v.number(),
});

function summaryOf(stdout: string): Saved {
  const line = stdout.split('\n').findLast((each) => each.includes('"snapshot_id"'));
  const found = v.parse(v.pipe(v.string(), v.parseJson(), summary), line);
  return {
    id: found.snapshot_id,
    time: new Date(found.backup_start).toISOString(),
    bytes: found.total_bytes_processed,
  };
}
