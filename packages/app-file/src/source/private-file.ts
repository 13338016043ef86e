import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError } from '@rollcall/deploy';

const MEMORY = '/dev/shm';
let directory: string | undefined;
let count = 0;

/**
 * Writes a file for a child process. Only this user can reach it, it stays off the disk on Linux, and it is removed when
 * this process exits.
 *
 * @returns its path
 * @throws CliError `FILE_UNFIT`
 */
export function writePrivateFile(extension: string, text: string): string {
  const parent = existsSync(MEMORY) ? MEMORY : tmpdir();
  try {
    directory ??= createDirectory(parent);
    const path = join(directory, `${++count}.${extension}`);
    writeFileSync(path, text);
    return path;
  } catch (cause) {
    throw new CliError(
      'FILE_UNFIT',
      `${parent} cannot be written (${(cause as NodeJS.ErrnoException).code})`,
      { cause },
    );
  }
}

function createDirectory(parent: string): string {
  const created = mkdtempSync(join(parent, 'rollcall-private-'));
  const remove = () => rmSync(created, { recursive: true, force: true });
  process.once('exit', remove).once('SIGHUP', () => {
    remove();
    // A listener replaces the signal's default action.
    if (process.listenerCount('SIGHUP') === 0) process.kill(process.pid, 'SIGHUP');
  });
  return created;
}
