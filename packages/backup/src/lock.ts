import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { SCHEDULE_DIRECTORY } from '@rollcall/backend';
import { tryWithLock } from '@rollcall/schedule';

/** Waits for the lock of a directory, which other containers may share. */
export async function withLock<T>(directory: string, signal: AbortSignal, use: () => Promise<T>): Promise<T> {
  let result!: T;
  const keepResult = async () => {
    result = await use();
  };
  while (!(await tryWithLock(directory, keepResult))) await sleep(Math.random() * 300, undefined, { signal });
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
