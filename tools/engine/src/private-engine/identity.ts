import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';

/** The names and paths of a workspace's private engine, derived from the workspace's real path. */
export interface Identity {
  /** 8 hex digits. */
  id: string;
  /** Persistent files: `data/`, `dockerd.log`, `addresses.json`, `host`. */
  directory: string;
  dataRoot: string;
  logFile: string;
  addressesFile: string;
  /** Contains the engine's `DOCKER_HOST`, which the `rollcall` command reads in this workspace. */
  hostFile: string;
  /**
   * Holds the socket, PID file, daemon.json and exec root. It is in /run, because Unix socket paths are
   * limited to 107 bytes and the workspace's path may be longer.
   */
  runDirectory: string;
  execRoot: string;
  configFile: string;
  containerdConfigFile: string;
  containerdSocket: string;
  pidFile: string;
  socket: string;
  /** The name of the default bridge; interface names have at most 15 bytes. */
  bridge: string;
  /** The default bridge's locally administered MAC address. */
  macAddress: string;
  /** The iptables chains' name. */
  chain: string;
}

export function identityOf(workspace: string): Identity {
  const root = realpathSync(workspace);
  const id = createHash('sha256').update(root).digest('hex').slice(0, 8);
  const directory = join(root, '.rollcall', 'engine');
  const runDirectory = `/run/rollcall-engine-${id}`;
  return {
    id,
    directory,
    dataRoot: join(directory, 'data'),
    logFile: join(directory, 'dockerd.log'),
    addressesFile: join(directory, 'addresses.json'),
    hostFile: join(directory, 'host'),
    runDirectory,
    execRoot: join(runDirectory, 'exec'),
    configFile: join(runDirectory, 'daemon.json'),
    containerdConfigFile: join(runDirectory, 'containerd.toml'),
    containerdSocket: join(runDirectory, 'containerd.sock'),
    pidFile: join(runDirectory, 'dockerd.pid'),
    socket: join(runDirectory, 'docker.sock'),
    bridge: `rc-${id}`,
    macAddress: `02:00${id.replaceAll(/../g, ':$&')}`,
    chain: `ROLLCALL-${id}`,
  };
}
