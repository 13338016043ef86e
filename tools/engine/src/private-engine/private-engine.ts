import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, open, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dockerAt } from '@rollcall/docker';
import { EngineError } from '../errors.ts';
import { anotherEngine, installMissing } from '../install.ts';
import { commandEnvironment } from '../run.ts';
import { choosePool, defaultInterface, parseNameServers, parseRoutes } from './addresses.ts';
import { containerdConfig, daemonConfig } from './daemon-config.ts';
import { type Identity, identityOf } from './identity.ts';
import { cleanLeftovers } from './leftovers.ts';
import { exclusively } from './lock.ts';
import { installNetwork, mtuOf } from './network.ts';
import { until } from './poll.ts';
import { isContainerd, isDockerd, listProcesses, signalIfThere } from './processes.ts';

export interface PrivateEngineStatus {
  /**
   * `absent`: the engine has no data. `stopped`: dockerd is not running. `silent`: dockerd is starting or
   * hanging, or containerd has exited.
   */
  state: 'absent' | 'stopped' | 'silent' | 'running';
  /** The value for `DOCKER_HOST`. */
  host: string;
  /** The directory with its images, containers and log. */
  directory: string;
  /** The process ID of its dockerd. */
  pid?: number;
}

const responseTimeoutMs = 5_000;
/** Enough for a dockerd with many containers on a busy machine. */
const startTimeoutMs = 120_000;
/** The default timeout of `docker stop`. */
const containerStopSeconds = 10;
const stopTimeoutMs = 60_000;
const lastLogLines = 15;

export async function privateEngineStatus({
  workspace,
}: {
  workspace: string;
}): Promise<PrivateEngineStatus> {
  return await statusOf(identityOf(workspace));
}

async function statusOf(identity: Identity): Promise<PrivateEngineStatus> {
  const { directory, socket, dataRoot } = identity;
  const { dockerd, containerd } = await daemonsOf(identity);
  const common = { host: `unix://${socket}`, directory };
  if (dockerd === undefined) return { ...common, state: existsSync(dataRoot) ? 'stopped' : 'absent' };
  const running = containerd !== undefined && (await responds(identity));
  return { ...common, pid: dockerd, state: running ? 'running' : 'silent' };
}

/**
 * Starts this workspace's private engine unless it is running, after cleaning up any leftovers of a killed
 * one. The daemons outlive this process.
 * @throws EngineError UNSUPPORTED_MACHINE, INSTALL_FAILED, BUSY, NO_ADDRESSES, NETWORK_FAILED, REMOVE_FAILED,
 * START_FAILED
 */
export async function startPrivateEngine(options: {
  workspace: string;
  progress: (line: string) => void;
}): Promise<void> {
  const identity = identityOf(options.workspace);
  await exclusively(async () => {
    const pool = await lastPool(identity);
    if (pool !== undefined && (await respondsInTime(identity))) {
      // A firewall reload may have removed the rules.
      await installNetwork(identity, pool);
      return;
    }
    await installEngine(options.progress);
    options.progress(`Starting a private Docker engine in ${identity.directory}`);
    await cleanLeftovers(identity, pool);
    await start(identity);
  });
}

/** Gives running daemons time to respond, because unresponsive ones are killed along with all containers. */
async function respondsInTime(identity: Identity): Promise<boolean> {
  let isUp = false;
  await until(async () => {
    const { dockerd, containerd } = await daemonsOf(identity);
    if (dockerd === undefined || containerd === undefined) return true;
    isUp = await responds(identity);
    return isUp;
  }, startTimeoutMs);
  return isUp;
}

/** Stops dockerd and its containers, and removes its bridges and rules. Images and containers are kept. */
export async function stopPrivateEngine({ workspace }: { workspace: string }): Promise<void> {
  const identity = identityOf(workspace);
  await exclusively(async () => await stop(identity));
}

/** Stops the private engine and deletes all its data. */
export async function removePrivateEngine({ workspace }: { workspace: string }): Promise<void> {
  const identity = identityOf(workspace);
  await exclusively(async () => {
    await stop(identity);
    await rm(identity.directory, { recursive: true, force: true });
  });
}

async function stop(identity: Identity): Promise<void> {
  if ((await statusOf(identity)).state === 'running') await stopContainers(identity);
  for (const daemon of ['dockerd', 'containerd'] as const) {
    const pid = (await daemonsOf(identity))[daemon];
    if (pid === undefined) continue;
    signalIfThere(pid, 'SIGTERM');
    await until(async () => (await daemonsOf(identity))[daemon] === undefined, stopTimeoutMs);
  }
  await cleanLeftovers(identity, await lastPool(identity));
}

/** With `live-restore`, dockerd would leave them running. Containers that do not stop are killed later. */
async function stopContainers({ socket }: Identity): Promise<void> {
  const docker = dockerAt({ DOCKER_HOST: `unix://${socket}` });
  const abortSignal = AbortSignal.timeout(stopTimeoutMs);
  const running = await docker.listContainers({ abortSignal }).catch(() => []);
  const stopping = running.map(({ Id }) =>
    docker.getContainer(Id).stop({ t: containerStopSeconds, abortSignal }),
  );
  await Promise.allSettled(stopping);
}

async function start(identity: Identity): Promise<void> {
  const routes = await readFile('/proc/net/route', 'utf8');
  const pool = await claimPool(identity, routes);
  await installNetwork(identity, pool);
  await mkdir(identity.runDirectory, { recursive: true, mode: 0o711 });
  const config = daemonConfig(identity, pool, await mtuOf(defaultInterface(routes)), await openFilesLimit());
  await writeFile(identity.configFile, `${JSON.stringify(config, undefined, 2)}\n`);
  await writeFile(identity.containerdConfigFile, containerdConfig(identity));
  const reason = await launch(identity);
  if (reason === undefined) return await writeFile(identity.hostFile, `unix://${identity.socket}\n`);
  const lines = (await readFile(identity.logFile, 'utf8')).trim().split('\n').slice(-lastLogLines);
  await cleanLeftovers(identity, pool);
  throw new EngineError(
    'START_FAILED',
    `The private engine did not start: ${reason}. The end of ${identity.logFile}:\n` +
      `${lines.map((line) => `  ${line}`).join('\n')}\n` +
      'Fix the reported problem, or start an engine yourself and set DOCKER_HOST.',
  );
}

async function openFilesLimit(): Promise<number> {
  const limits = await readFile('/proc/self/limits', 'utf8');
  return Number(/^Max open files +\S+ +(\d+)/m.exec(limits)?.[1] ?? Infinity);
}

/** Starts both daemons in the background. @returns the reason for a failure; undefined on success */
async function launch(identity: Identity): Promise<string | undefined> {
  const log = await open(identity.logFile, 'w');
  const containerd = spawnDetached('containerd', ['--config', identity.containerdConfigFile], log.fd);
  const dockerd = spawnDetached('dockerd', ['--config-file', identity.configFile], log.fd);
  await log.close();
  const exitReason = () => containerd.exitReason() ?? dockerd.exitReason();
  const up = await until(
    async () => exitReason() !== undefined || (await responds(identity)),
    startTimeoutMs,
  );
  return exitReason() ?? (up ? undefined : `it did not respond within ${startTimeoutMs / 1000} s`);
}

function spawnDetached(command: string, args: string[], log: number): { exitReason(): string | undefined } {
  const daemon = spawn(command, args, {
    cwd: '/',
    // The daemons have small heaps, so Go's default collects garbage constantly. This trades memory for CPU time.
    env: { ...daemonEnvironment(commandEnvironment()), GOGC: '400' },
    detached: true,
    stdio: ['ignore', log, log],
  });
  let exitReason: string | undefined;
  daemon.once('error', (error) => {
    exitReason = error.message;
  });
  daemon.once('exit', (code, signal) => {
    exitReason = `${command} exited with ${signal ?? `code ${code}`}`;
  });
  daemon.unref();
  return { exitReason: () => exitReason };
}

/** The variables that dockerd needs, without those of the npm script or shell that started it. */
function daemonEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = /^(PATH|HOME|LC_ALL|TMPDIR|SSL_CERT_(FILE|DIR)|DOCKER_RAMDISK|(https?|all|no)_proxy)$/i;
  return Object.fromEntries(Object.entries(environment).filter(([name]) => kept.test(name)));
}

async function installEngine(progress: (line: string) => void): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    throw new EngineError(
      'UNSUPPORTED_MACHINE',
      'A private Docker engine can be started only on Linux as root. ' +
        'Run this as root, or start Docker or Podman yourself, or set DOCKER_HOST.',
    );
  }
  // With AppArmor enabled, containers fail to start unless their profile can be loaded.
  const appArmor = (
    await readFile('/sys/module/apparmor/parameters/enabled', 'utf8').catch(() => '')
  ).startsWith('Y');
  const commands = {
    dockerd: 'docker.io',
    containerd: 'containerd',
    iptables: 'iptables',
    ip: 'iproute2',
    umount: 'mount',
    ...(appArmor ? { apparmor_parser: 'apparmor' } : {}),
  };
  const need = { what: 'a private Docker engine', otherwise: anotherEngine };
  await installMissing(need, commands, ['ca-certificates'], progress);
  // The `docker` command is only a convenience for the user. Since Debian 13, it is a separate package.
  await installMissing(need, { docker: 'docker-cli' }, [], progress).catch(() =>
    progress('The `docker` command is not installed; Rollcall does not need it'),
  );
}

async function claimPool(identity: Identity, routes: string): Promise<string> {
  const nameServers = parseNameServers(await readFile('/etc/resolv.conf', 'utf8').catch(() => ''));
  const remembered = await lastPool(identity);
  const pool = choosePool(identity.id, [...parseRoutes(routes), ...nameServers], remembered);
  // Networks in the old pool would conflict with whatever now uses those addresses.
  if (remembered !== undefined && pool !== remembered) {
    await rm(join(identity.dataRoot, 'network'), { recursive: true, force: true });
  }
  await mkdir(identity.directory, { recursive: true });
  await writeFile(identity.addressesFile, `${JSON.stringify({ pool })}\n`);
  return pool;
}

async function lastPool({ addressesFile }: Identity): Promise<string | undefined> {
  try {
    const { pool } = JSON.parse(await readFile(addressesFile, 'utf8')) as { pool?: unknown };
    return typeof pool === 'string' && /^10\.\d{1,3}\.0\.0\/16$/.test(pool) ? pool : undefined;
  } catch {
    // The file is missing before the first start, and a crash may truncate it. The caller chooses a new pool.
    return undefined;
  }
}

async function daemonsOf(
  identity: Identity,
): Promise<{ dockerd: number | undefined; containerd: number | undefined }> {
  const processes = await listProcesses();
  return {
    dockerd: processes.find((process) => isDockerd(process, identity))?.pid,
    containerd: processes.find((process) => isContainerd(process, identity))?.pid,
  };
}

async function responds({ socket }: Identity): Promise<boolean> {
  const docker = dockerAt({ DOCKER_HOST: `unix://${socket}` });
  return await docker.version({ abortSignal: AbortSignal.timeout(responseTimeoutMs) }).then(
    () => true,
    () => false,
  );
}
