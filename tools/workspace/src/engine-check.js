/**
 * Checks for `npm start` that there is an engine, or that one can be installed. It runs before npm has installed
 * anything, so it imports no package and repeats the list of usual hosts from @rollcall/docker. A test compares the
 * two.
 */

import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';

/** Enough for an engine on a busy machine or a slow network. */
const CONNECT_LIMIT_MS = 10_000;

/**
 * @typedef {object} Machine
 * @property {string} workspace
 * @property {NodeJS.ProcessEnv} env
 * @property {boolean} canInstallEngine whether a private engine can be started or installed here
 */

/**
 * @param {Machine} machine
 * @returns {Promise<string | undefined>} a message for the user; undefined when there is an engine or one can be
 *   installed
 */
export async function engineProblem({ workspace, env, canInstallEngine }) {
  const given = env['DOCKER_HOST'];
  if (given) {
    const problem = await connectionProblem(given);
    return (
      problem &&
      `No engine is responding at DOCKER_HOST=${given}: ${problem}\nStart that engine, or unset DOCKER_HOST.`
    );
  }
  // @rollcall/docker checks the engine of a Docker context later.
  if (canInstallEngine || isContextChosen(env)) return undefined;
  const tried = [];
  for (const host of hostsToTry(workspace, env)) {
    const problem = await connectionProblem(host);
    if (problem === undefined) return undefined;
    tried.push(`  ${host}: ${problem}`);
  }
  return [
    'Rollcall needs a Docker or Podman engine, but none is responding. Tried:',
    ...tried,
    'Start one, or set DOCKER_HOST. On Debian or Ubuntu, `sudo npm start` installs a private one.',
  ].join('\n');
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @returns {boolean}
 */
function isContextChosen({ DOCKER_CONTEXT, DOCKER_CONFIG, HOME }) {
  let name = DOCKER_CONTEXT;
  try {
    const file = join(DOCKER_CONFIG || join(HOME ?? '', '.docker'), 'config.json');
    name ||= JSON.parse(readFileSync(file, 'utf8')).currentContext;
  } catch {
    // Without settings, `docker` uses its default context.
  }
  return Boolean(name) && name !== 'default';
}

/**
 * @param {string} workspace
 * @param {NodeJS.ProcessEnv} env
 * @returns {string[]} values for DOCKER_HOST
 */
export function hostsToTry(workspace, { XDG_RUNTIME_DIR, HOME }) {
  const own = join(workspace, '.rollcall', 'engine', 'host');
  const sockets = [
    '/var/run/docker.sock',
    XDG_RUNTIME_DIR && `${XDG_RUNTIME_DIR}/docker.sock`,
    HOME && `${HOME}/.docker/run/docker.sock`,
    HOME && `${HOME}/.docker/desktop/docker.sock`,
    XDG_RUNTIME_DIR && `${XDG_RUNTIME_DIR}/podman/podman.sock`,
    '/run/podman/podman.sock',
  ].filter(Boolean);
  return [
    ...(existsSync(own) ? [readFileSync(own, 'utf8').trim()] : []),
    ...sockets.map((socket) => `unix://${socket}`),
  ];
}

/**
 * @param {{ platform: string, uid: number | undefined, path: string | undefined }} process
 * @returns {boolean} true for root on Linux with dockerd or apt
 */
export function canInstallEngineOn({ platform, uid, path = '' }) {
  // npm scripts and sudo often run without the directories of system commands.
  const directories = [...path.split(':'), '/usr/sbin', '/usr/bin'];
  const has = (/** @type {string} */ command) =>
    directories.some((directory) => existsSync(join(directory, command)));
  return platform === 'linux' && uid === 0 && (has('dockerd') || has('apt-get'));
}

/**
 * @param {string} host
 * @returns {Promise<string | undefined>}
 */
async function connectionProblem(host) {
  const [, path] = /^(?:unix:)?(?:\/\/)?(\/[^/].*)$/.exec(host.trim()) ?? [];
  const [, address, port] = /^tcp:\/\/\[?([^/\]]+)\]?:(\d+)\/?$/.exec(host.trim()) ?? [];
  // @rollcall/docker checks all other kinds of addresses later.
  if (path === undefined && address === undefined) return undefined;
  const socket = path === undefined ? connect({ host: address, port: Number(port) }) : connect({ path });
  try {
    await new Promise((resolve, reject) => {
      socket.setTimeout(CONNECT_LIMIT_MS, () => reject(new Error('no response')));
      socket.once('connect', resolve).once('error', reject);
    });
    return undefined;
  } catch (error) {
    const { code, message } = /** @type {NodeJS.ErrnoException} */ (error);
    if (code === 'ENOENT') return 'no such socket.';
    if (code !== 'EACCES') return `${message}.`;
    return (
      'permission denied. Only the docker group can use the socket: join it with `sudo usermod -aG docker $USER`, ' +
      'then log in again.'
    );
  } finally {
    socket.destroy();
  }
}
