import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

/**
 * Vitest's global set-up: gives the tests a temporary directory and removes it after them. Also removes the directories of
 * killed test runs.
 *
 * @returns {Promise<undefined | (() => Promise<void>)>} the tear-down after the tests
 */
export default async function setUp() {
  const own = `rollcall-${process.pid}-`;
  // Vitest calls this for each of its projects.
  if (basename(tmpdir()).startsWith(own)) return undefined;
  for (const name of await readdir(tmpdir())) {
    const [, pid] = /^rollcall-(\d+)-/.exec(name) ?? [];
    if (!pid || isRunning(Number(pid))) continue;
    // Another user's directory cannot be removed.
    await rm(join(tmpdir(), name), { recursive: true, force: true }).catch(() => undefined);
  }
  // Keep the name short, because socket paths are limited to 107 bytes.
  const directory = await mkdtemp(join(tmpdir(), own));
  process.env['TMPDIR'] = directory;
  process.env['XDG_CACHE_HOME'] = directory;
  return async () => await rm(directory, { recursive: true, force: true });
}

/** @param {number} pid */
function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return /** @type {NodeJS.ErrnoException} */ (error).code === 'EPERM';
  }
}
