import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { EngineError } from '../errors.ts';
import { run } from '../run.ts';
import type { Identity } from './identity.ts';
import { removeNetwork } from './network.ts';
import { killAll, listProcesses, processesOf } from './processes.ts';

const killLimitMs = 30_000;

/**
 * Removes what a private engine that stopped or was killed has left: processes, mounts, sockets, the pid file, network
 * namespaces, bridges and rules. Images, containers and networks stay in the data root.
 * @throws EngineError REMOVE_FAILED when something cannot be removed
 */
export async function cleanLeftovers(identity: Identity, pool: string | undefined): Promise<void> {
  const containerIds = new Set(await readdir(join(identity.dataRoot, 'containers')).catch(() => []));
  const ours = async () => processesOf(identity, pool, containerIds, await listProcesses());
  if (!(await killAll(ours, killLimitMs))) {
    const pids = (await ours()).join(', ');
    throw new EngineError('REMOVE_FAILED', `Processes of the private engine survived SIGKILL: ${pids}.`);
  }
  const mounted = [
    ...(await unmountBelow(identity.runDirectory)),
    ...(await unmountBelow(identity.directory)),
  ];
  if (mounted.length > 0) {
    throw new EngineError(
      'REMOVE_FAILED',
      `These mounts of the private engine cannot be unmounted: ${mounted.join(', ')}. Nothing below them was deleted. ` +
        'Find the processes that use them (`fuser -vm PATH`), stop those, and try again.',
    );
  }
  await removeNetwork(identity, pool);
  await rm(identity.runDirectory, { recursive: true, force: true });
}

/** The mount points at or below a directory, deepest (latest) first, from the text of /proc/self/mountinfo. */
export function mountsBelow(directory: string, mountinfo: string): string[] {
  return mountinfo
    .trim()
    .split('\n')
    .map((line) => unescapeOctal(line.split(' ')[4] ?? ''))
    .filter((point) => point === directory || point.startsWith(`${directory}/`))
    .reverse();
}

/** The kernel escapes spaces, tabs, newlines and backslashes as octal sequences such as \040. */
function unescapeOctal(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}

/** Unmounts everything at or below a directory. @returns the mounts that are left */
async function unmountBelow(directory: string): Promise<string[]> {
  for (const point of await readMountsBelow(directory)) {
    // A lazy unmount detaches the mount now, and frees it when it is no longer in use.
    await run('umount', ['-l', point]);
  }
  return await readMountsBelow(directory);
}

async function readMountsBelow(directory: string): Promise<string[]> {
  return mountsBelow(directory, await readFile('/proc/self/mountinfo', 'utf8'));
}
