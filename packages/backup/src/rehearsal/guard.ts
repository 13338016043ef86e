/** The first process of a rehearsal. It owns the volumes and the PID namespace: see docs/internals/rehearsal.md. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { GUARD_PORT, REHEARSAL_DIRECTORY } from '../config.ts';
import { BackupError } from '../errors.ts';
import { READY_NOTICE, type Result } from '../results.ts';
import { megabytes, shortage } from '../space.ts';

/** The CLI sends a line every few seconds. A connection can break without closing. */
const SILENCE_MS = 60_000;
const WATCH_MS = 100;
const MEMORY_RESERVE = 100e6;

/** Runs until stdin closes or the server runs short, and then kills all other processes. */
export async function guard(
  needs: { disk: number; memory: number },
  stopping: AbortController,
): Promise<Result<'guard'>> {
  const lack = (disk = 0, memory = 0) => shortage(`${REHEARSAL_DIRECTORY}/0`, disk) ?? memoryShortage(memory);
  const error = lack(needs.disk, needs.memory);
  if (error) throw error;
  const server = createServer((client) => client.unref().on('error', () => client.destroy()));
  await once(server.listen(GUARD_PORT).unref(), 'listening');
  const silence = setTimeout(
    () => stopping.abort(new BackupError('INTERRUPTED', 'the connection was lost')),
    SILENCE_MS,
  );
  const watch = setInterval(() => {
    const late = lack();
    if (late) stopping.abort(late);
  }, WATCH_MS);
  console.error(READY_NOTICE);
  try {
    await once(
      process.stdin.on('data', () => silence.refresh()),
      'end',
      { signal: stopping.signal },
    );
    return { summary: 'The rehearsal is over.' };
  } finally {
    clearTimeout(silence);
    clearInterval(watch);
    killOthers();
  }
}

function killOthers(): void {
  try {
    process.kill(-1, 'SIGKILL');
  } catch {
    // There are none.
  }
}

function memoryShortage(bytes: number): BackupError | undefined {
  const free = 1024 * Number(/^MemAvailable: +(\d+)/m.exec(readFileSync('/proc/meminfo', 'utf8'))?.[1]);
  if (bytes + MEMORY_RESERVE <= free) return undefined;
  return new BackupError(
    'LOW_MEMORY',
    `the copy needs ${bytes > 0 ? `about ${megabytes(bytes)}` : 'more'}, but ${megabytes(free)} are available, and ${megabytes(MEMORY_RESERVE)} must stay free`,
  );
}
