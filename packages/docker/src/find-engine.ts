import { readFileSync, statSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { type Docker, dockerAt, spelledOut, versionOf } from './client.ts';
import { NoEngineError, SshError } from './errors.ts';
import { chosenContext, type DockerVariables, readContext } from './settings.ts';
import { LOGIN_TIMEOUT_MS } from './ssh/session.ts';

export interface FoundEngine {
  readonly docker: Docker;
  /** The engine's address in DOCKER_HOST format. */
  readonly host: string;
  /** The environment variables that make a child process use the same engine. */
  readonly variables: DockerVariables;
  /** `Docker 29.1.0`, `Podman 5.4.2` */
  readonly product: string;
}

/**
 * To report its version, Docker queries containerd and runs runc and docker-init, which can take over 10 s on a busy host.
 * An engine that is not running fails at once.
 */
const VERSION_TIMEOUT_MS = 60_000;

/**
 * Finds the engine that `docker` would use. If DOCKER_HOST, DOCKER_CONTEXT or the current context specifies
 * one, there is no fallback. Otherwise, it tries `own`, Docker's default sockets and then Podman's, and
 * returns the first that responds.
 *
 * @param own an address in DOCKER_HOST format
 * @throws NoEngineError
 */
export async function findEngine(own?: string): Promise<FoundEngine> {
  const named = namedEngine();
  if (named) return await requireEngine(named);
  const tried: string[] = [];
  const advice: string[] = [];
  for (const host of [...(own === undefined ? [] : [own]), ...usualHosts()]) {
    const found = await connect({ DOCKER_HOST: host });
    if ('docker' in found) return found;
    tried.push(`tried ${host}: ${found.why}`);
    if (found.advice !== undefined) advice.push(...found.advice);
  }
  const start = 'Start Docker or Podman, or set DOCKER_HOST to the address of an engine.';
  throw new NoEngineError('NO_ENGINE', 'no Docker engine is responding on this machine', [
    ...tried,
    ...(advice.length > 0 ? advice : [start]),
  ]);
}

/**
 * Connects to the engine at an address, regardless of the one that `docker` uses.
 *
 * @param host a value for DOCKER_HOST
 * @throws NoEngineError
 */
export async function engineAt(host: string): Promise<FoundEngine> {
  const { DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH } = process.env;
  const variables = { DOCKER_HOST: host, DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH };
  return await requireEngine({ variables, place: host, otherwise: 'correct the address' });
}

async function requireEngine({ variables, place, otherwise }: NamedEngine): Promise<FoundEngine> {
  const found = await connect(variables);
  if ('docker' in found) return found;
  throw new NoEngineError(
    'HOST_UNREACHABLE',
    `no engine is responding at ${place}: ${found.why}`,
    found.advice ?? [`Start that engine, or ${otherwise}.`],
    { cause: found.cause },
  );
}

/** The named pipes of Docker, Docker Desktop and Podman. */
const WINDOWS_PIPES = ['docker_engine', 'dockerDesktopLinuxEngine', 'podman-machine-default'];

/** The default addresses of engines. */
export function usualHosts(platform = process.platform): string[] {
  if (platform === 'win32') return WINDOWS_PIPES.map((pipe) => `npipe:////./pipe/${pipe}`);
  const runtime = process.env['XDG_RUNTIME_DIR'];
  const docker = join(homedir(), '.docker');
  return [
    '/var/run/docker.sock',
    ...(runtime ? [join(runtime, 'docker.sock')] : []),
    // Docker Desktop, on macOS and on Linux.
    join(docker, 'run', 'docker.sock'),
    join(docker, 'desktop', 'docker.sock'),
    ...(runtime ? [join(runtime, 'podman', 'podman.sock')] : []),
    '/run/podman/podman.sock',
  ].map((socket) => `unix://${socket}`);
}

interface NamedEngine {
  readonly variables: DockerVariables;
  /** The engine's address and the setting that it came from, for messages. */
  readonly place: string;
  /** Advice on how to select another engine. */
  readonly otherwise: string;
}

/** The engine that the user has configured; undefined without one. */
function namedEngine(): NamedEngine | undefined {
  const { DOCKER_HOST, DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH } = process.env;
  if (DOCKER_HOST?.trim()) {
    return {
      variables: { DOCKER_HOST, DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH },
      place: `DOCKER_HOST=${DOCKER_HOST}`,
      otherwise: 'unset DOCKER_HOST to use a local one',
    };
  }
  const context = chosenContext();
  if (context === undefined) return undefined;
  const variables = readContext(context);
  const otherwise = process.env['DOCKER_CONTEXT']
    ? 'change or unset DOCKER_CONTEXT'
    : 'choose another with `docker context use`';
  if (variables) {
    return { variables, place: `${variables.DOCKER_HOST}, the Docker context "${context}"`, otherwise };
  }
  throw new NoEngineError('HOST_INVALID', `there is no Docker context "${context}"`, [
    `See \`docker context ls\`, then ${otherwise}.`,
  ]);
}

interface Problem {
  /** The reason, worded to follow a colon. */
  readonly why: string;
  /** Present if starting the engine would not be enough. */
  readonly advice?: readonly string[];
  readonly cause?: SshError;
}

async function connect(variables: DockerVariables): Promise<FoundEngine | Problem> {
  const host = spelledOut(variables.DOCKER_HOST);
  const timeoutMs = VERSION_TIMEOUT_MS + (host.startsWith('ssh:') ? LOGIN_TIMEOUT_MS : 0);
  const abortSignal = AbortSignal.timeout(timeoutMs);
  try {
    const docker = dockerAt(variables);
    const { Version, Components = [] } = await versionOf(docker, abortSignal);
    const podman = Components.find(({ Name }) => Name === 'Podman Engine');
    const product = podman ? `Podman ${podman.Version}` : `Docker ${Version}`;
    return { docker, host, variables: { ...variables, DOCKER_HOST: host }, product };
  } catch (error) {
    if (error instanceof NoEngineError) throw error;
    if (error instanceof SshError) return { why: error.message, advice: error.advice, cause: error };
    const { code, message } = error as NodeJS.ErrnoException;
    const [, socket] = /^unix:\/\/(.+)$/.exec(host) ?? [];
    if (socket !== undefined && code === 'ENOENT') return { why: 'no such socket' };
    if (host.startsWith('npipe:') && code === 'ENOENT') return { why: 'no such pipe' };
    if (socket !== undefined && code === 'EACCES') {
      return { why: 'permission denied', advice: [accessAdvice(socket)] };
    }
    return { why: abortSignal.aborted ? `no response within ${timeoutMs / 1000} s` : message };
  }
}

/** Advice for a socket that rejects the user. */
export function accessAdvice(socket: string): string {
  const group = groupOf(socket);
  if (group === undefined)
    return `Only root can use ${socket}: run this command with sudo, or set DOCKER_HOST.`;
  const { username } = userInfo();
  return (
    `Only the group ${group} can use ${socket}: join it with \`sudo usermod -aG ${group} ${username}\`, ` +
    `then log in again, or run \`newgrp ${group}\`.`
  );
}

/** The group that may write to a socket; undefined when there is none, or it is unknown. */
function groupOf(socket: string): string | undefined {
  try {
    const { gid, mode } = statSync(socket);
    if (gid === 0 || (mode & 0o020) === 0) return undefined;
    const lines = readFileSync('/etc/group', 'utf8').split('\n');
    return lines.map((line) => line.split(':')).find(([, , id]) => id === String(gid))?.[0];
  } catch {
    return undefined;
  }
}
