/** Judges a restore by its result: the restarted server is dumped again, and compared with the snapshot. */

import { createReadStream } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readIfPresent } from '@rollcall/templating/files';
import { BackupError } from '../errors.ts';
import type { Database, Measure } from '../sources/database.ts';
import { judgeRestore, type Verdict } from './verdict.ts';

const NOTES_FILE = 'load-notes.json';
/** A server such as Redis opens its port first, and rejects commands while it reads its data. */
const READING = { leastMs: 20_000, bytesPerMs: 2_000, pollMs: 1_000 };

/** What a load leaves alongside the dump for the comparison, which runs in another container. */
interface LoadNotes {
  /** See `RestoreMeasures`. */
  readonly initial?: Measure;
  /** The end of what a custom command has printed. */
  readonly output?: string;
  /** The server right after the load, if the dump cannot be measured. */
  readonly loaded?: Measure;
}

export async function writeNotes(directory: string, notes: LoadNotes): Promise<void> {
  await writeFile(join(directory, NOTES_FILE), JSON.stringify(notes));
}

export async function readNotes(directory: string): Promise<LoadNotes> {
  return JSON.parse((await readIfPresent(join(directory, NOTES_FILE))) ?? '{}');
}

/**
 * @param file the snapshot's dump
 * @returns the numbers of the comparison, as a clause
 * @throws BackupError `DATA_LOST`, `NOT_COMPARED`
 */
export async function compareWithDump(
  server: Database,
  file: string,
  { isUpload, signal }: { readonly isUpload: boolean; readonly signal: AbortSignal },
): Promise<string> {
  const directory = dirname(file);
  const { initial, output } = await readNotes(directory);
  const deadline = performance.now() + READING.leastMs + (await stat(file)).size / READING.bytesPerMs;
  let restored: Measure | undefined;
  while (!restored) {
    restored = await server.measure(server.dump(), directory).catch(async (error: Error) => {
      signal.throwIfAborted();
      if (!(error instanceof BackupError)) throw error;
      if (performance.now() > deadline) throw new BackupError('NOT_COMPARED', error.detail);
      return await sleep(READING.pollMs, undefined, { signal });
    });
  }
  // It comes last, so that a key which expires meanwhile is not missed.
  const snapshot = await server.measure(createReadStream(file), directory);
  if (isUpload && !initial && !('key' in snapshot))
    throw new BackupError(
      'NOT_COMPARED',
      'The backup node is of an earlier version. Run `rollcall upgrade` first.',
    );
  return accepted(judgeRestore({ snapshot, initial: initial ?? {}, restored, isUpload }), output);
}

export function accepted({ isLost, text }: Verdict, output?: string): string {
  if (!isLost) return text;
  const printed = output ? `\nThe restore command printed:\n${output}` : '';
  throw new BackupError('DATA_LOST', `After a restart, ${text}.${printed}`);
}
