import { readFile } from 'node:fs/promises';
import { createServer, type ListenOptions, type Server } from 'node:net';
import { BalancerError } from '../errors.ts';

const LIMITS_FILE = '/proc/self/limits';

const OPEN_FILES_MIN = 256;
/** For HAProxy's listeners, checks and threads. Each connection takes two more. */
const OWN_FILES = 96;
/** HAProxy derives `maxconn` from the limit, but exits rather than choose less than this. */
const LEAST_AUTOMATIC_MAXCONN = 100;

/** The built-in template's pipes use 512 file descriptors. Below this limit, connections need them. */
const OPEN_FILES_FOR_SPLICING = 4_096;

/** The hard limit, to which a process may raise its own. */
export async function openFilesLimit(limits = LIMITS_FILE): Promise<number> {
  return Number(/^Max open files +\S+ +(\d+)/m.exec(await readFile(limits, 'utf8'))?.[1] ?? Infinity);
}

export async function canSplice(): Promise<boolean> {
  return (await openFilesLimit()) >= OPEN_FILES_FOR_SPLICING;
}

/** The `maxconn` that fits a very low limit of open files; 0 if HAProxy can choose one. */
export async function maxConnections(): Promise<number> {
  const limit = Math.max(await openFilesLimit(), OPEN_FILES_MIN);
  const fitting = Math.floor((limit - OWN_FILES) / 2);
  return fitting < LEAST_AUTOMATIC_MAXCONN ? fitting : 0;
}

/** The error when the container's limit of open files is too low for HAProxy; undefined when it is high enough. */
export async function openFilesProblem(limits = LIMITS_FILE): Promise<BalancerError | undefined> {
  const hard = await openFilesLimit(limits);
  if (hard >= OPEN_FILES_MIN) return undefined;
  const what = `HAProxy needs ${OPEN_FILES_MIN} open files, but this container's limit is ${hard}`;
  return new BalancerError('OPEN_FILES_LIMIT', what);
}

/**
 * Returns why a TCP port is unavailable, or undefined. This runs before HAProxy binds the port, because a
 * failed reload can lose requests: the failing process also listens for a moment (measured).
 */
export function portProblem(port: number): Promise<string | undefined> {
  const server = createServer((socket) => socket.destroy());
  return listenProblem(server, { port, host: '0.0.0.0' });
}

/** HAProxy fails to start if it cannot bind an address, and the kernel may lack IPv6. */
export async function canListenOnIpv6(): Promise<boolean> {
  return (await listenProblem(createServer(), { port: 0, host: '::', ipv6Only: true })) === undefined;
}

function listenProblem(server: Server, options: ListenOptions): Promise<string | undefined> {
  return new Promise((resolve) => {
    server.once('error', (error) => resolve(error.message));
    server.listen(options, () => server.close(() => resolve(undefined)));
  });
}
