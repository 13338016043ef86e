import { createServer, type Server } from 'node:net';
import { EngineError } from '../errors.ts';
import { until } from './poll.ts';

/**
 * The lock is machine-wide, because starting an engine allocates addresses and installs packages. An abstract
 * Unix socket (unix(7)) can be bound only once per network namespace, which is also the scope of bridges and
 * routes. The kernel releases it when its process exits, so the lock is never stale.
 */
const engineLock = { name: 'rollcall-engine', activity: 'starting or stopping a private engine' };

/** Another process may be installing packages over a slow connection. */
const limitMs = 15 * 60_000;

/**
 * Runs `work` while no other process of this machine holds the lock. Requires Linux.
 * @param lock defaults to the lock for starting, stopping and removing private engines
 * @throws EngineError BUSY after 15 minutes.
 */
export async function exclusively<T>(work: () => Promise<T>, lock = engineLock): Promise<T> {
  let server: Server | undefined;
  const locked = await until(async () => {
    server = await tryToBind(lock.name);
    return server !== undefined;
  }, limitMs);
  if (!locked) {
    throw new EngineError(
      'BUSY',
      `Another process has been ${lock.activity} for ${limitMs / 60_000} minutes. ` +
        `Find it with \`ss -xlp | grep ${lock.name}\` and stop it.`,
    );
  }
  try {
    return await work();
  } finally {
    await new Promise((resolve) => server?.close(resolve));
  }
}

async function tryToBind(name: string): Promise<Server | undefined> {
  const server = createServer();
  return await new Promise((resolve, reject) => {
    server.once('listening', () => resolve(server));
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(undefined) : reject(error),
    );
    server.listen({ path: `\0${name}`, exclusive: true });
  });
}
