import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { removePrivateEngine } from '../src/index.ts';

/** An engine may survive a killed test run, so avoid the tests' temporary directory, which is cleaned up. */
const directory = '/tmp';
const prefix = 'rollcall-engine-test-';

/** Whether the process with this ID has exited. */
export function hasEnded(pid: string | undefined): boolean {
  return pid !== undefined && !existsSync(`/proc/${pid}`);
}

/** Makes a directory for workspaces, with this process's ID in its name. */
export function makeRoot(): string {
  return mkdtempSync(join(directory, `${prefix}${process.pid}-`));
}

/** Removes the private engines and directories of test runs that were killed. */
export async function removeRootsOfKilledRuns(): Promise<void> {
  for (const name of readdirSync(directory)) {
    const pid = name.startsWith(prefix) ? name.slice(prefix.length).split('-')[0] : undefined;
    if (!hasEnded(pid)) continue;
    const root = join(directory, name);
    for (const workspace of readdirSync(root))
      await removePrivateEngine({ workspace: join(root, workspace) });
    rmSync(root, { recursive: true, force: true });
  }
}

/** Runs `ip` and ignores a failure, such as for a link that does not exist. */
export function tryIp(...args: string[]): string {
  return spawnSync('ip', args, { encoding: 'utf8' }).stdout;
}
