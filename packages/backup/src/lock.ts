import { once } from 'node:events';
import { statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { SCHEDULE_DIRECTORY } from '@rollcall/backend';
import { tryWithLock } from '@rollcall/schedule';
import { STATE_DIRECTORY } from './config.ts';

/** Whoever waits for a lock keeps touching this file. */
const WAITING_FILE = `${STATE_DIRECTORY}/waiting`;
const WAITING_FRESH_MS = 3_000;

/** Whether a command is waiting for this run. A scheduled run then postpones whatever can wait. */
export function isAwaited(): boolean {
  const { mtimeMs = 0 } = statSync(WAITING_FILE, { throwIfNoEntry: false }) ?? {};
  return Math.abs(Date.now() - mtimeMs) < WAITING_FRESH_MS;
}

/** Waits for the lock of a directory, which other containers may share. */
export async function withLock<T>(directory: string, signal: AbortSignal, use: () => Promise<T>): Promise<T> {
  let result!: T;
  const keepResult = async () => {
    result = await use();
  };
  while (!(await tryWithLock(directory, keepResult))) {
    // On a full disk, the wait only takes longer.
    await writeFile(WAITING_FILE, '').catch(() => undefined);
    await sleep(Math.random() * 300, undefined, { signal });
  }
  return result;
}

/** Waits for the node's current run, prints a line, and delays further runs until stdin closes. */
export async function holdSchedule(): Promise<void> {
  const released = new AbortController();
  const closed = once(process.stdin.resume(), 'end').finally(() => released.abort());
  await withLock(SCHEDULE_DIRECTORY, released.signal, async () => {
    console.log('held');
    await closed;
  }).catch((error) => {
    if (!released.signal.aborted) throw error;
  });
}
