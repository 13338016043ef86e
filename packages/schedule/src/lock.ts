/**
 * A lock among the processes of one kernel that share a directory, even from different containers. Node.js has no
 * `flock`, and a lease would expire under a frozen holder. A listening Unix socket lasts exactly as long as its process.
 *
 * Each contender publishes its socket and then looks for others, so of two at least one sees the other.
 */
import { once } from 'node:events';
import { readdir, rename, rm } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';

const PREFIX = 'lock.';

/**
 * Runs `use` under the lock. Simultaneous contenders may all lose, so try again after a random delay.
 *
 * @returns false if another process holds or wants the lock
 */
export async function tryWithLock(directory: string, use: () => Promise<void>): Promise<boolean> {
  const name = PREFIX + Math.random().toString(36).slice(2);
  const [unpublished, path] = [join(directory, `.${name}`), join(directory, name)];
  const server = createServer((socket) => socket.destroy());
  try {
    // Between bind and listen, a socket looks abandoned. The next contender may be another user.
    await once(server.listen({ path: unpublished, writableAll: true }), 'listening');
    await rename(unpublished, path);
    for (const other of await readdir(directory)) {
      if (!other.startsWith(PREFIX) || other === name) continue;
      if (!(await isAbandoned(join(directory, other)))) return false;
      await rm(join(directory, other), { force: true });
    }
    await use();
    return true;
  } finally {
    server.close();
    await rm(path, { force: true });
  }
}

/** Any other error, such as the full backlog of a frozen process, leaves the lock with its holder. */
async function isAbandoned(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return false;
  } catch (error) {
    return ['ECONNREFUSED', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '');
  } finally {
    socket.destroy();
  }
}
