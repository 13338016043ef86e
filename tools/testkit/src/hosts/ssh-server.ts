import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { entriesOf } from '@rollcall/docker';
import type { TestContainer } from '../container.ts';
import type { Stage } from '../stage.ts';
import { until } from '../until.ts';
import { hostImage } from './nested-engine.ts';

/** A login is in this file before its session starts, whereas the container's log lags behind. */
export const LOG = '/sshd.log';

/** Penalties would lock the tests out after those that fail to log in. */
export const SSHD = ['/usr/sbin/sshd', '-D', '-E', LOG, '-o', 'PerSourcePenalties=no'];

/** The host names that a test can use. The first match of a setting wins. */
const clientConfig = (directory: string, port: number) => `
Host unknown-key
  HostKeyAlias unknown
Host changed-key
  HostKeyAlias changed
Host unknown-user
  User nobody
Host behind-jump
  ProxyJump server
  Port 22
Host 10.* 172.* 192.168.*
  HostName %h
  ProxyJump server
  Port 22
Host interactive
  RequestTTY force
  RemoteCommand tmux
  PermitLocalCommand yes
  LocalCommand echo welcome
  ControlMaster auto
  ControlPath ${directory}/unused
Host own-master
  ControlPath ${directory}/master
Host *
  HostName 127.0.0.1
  Port ${port}
  User root
  IdentityFile ${directory}/key
  IdentityAgent none
  HostKeyAlias server
  UserKnownHostsFile ${directory}/known_hosts
`;

/** Debian's sshd with its default limits, in a container. */
export class SshServer {
  /** For PATH: has an `ssh` that reads the configuration above instead of ~/.ssh/config. */
  readonly bin: string;
  readonly #container: TestContainer;

  /** Starts one whose `docker` uses the engine of the tests. */
  static async start(
    stage: Stage,
    engineSocket: string,
    sshdOptions: readonly string[] = [],
  ): Promise<SshServer> {
    const container = await stage.run({
      image: await hostImage(stage),
      cmd: [...SSHD, ...sshdOptions],
      ports: [22],
      binds: [`${engineSocket}:/run/docker.sock`],
    });
    return await SshServer.attach(stage, container);
  }

  /** @param container runs `SSHD` from `hostImage`, and publishes port 22 */
  static async attach(stage: Stage, container: TestContainer): Promise<SshServer> {
    const server = new SshServer(container, await installClient(stage, container));
    await untilListening(container);
    return server;
  }

  private constructor(container: TestContainer, bin: string) {
    this.#container = container;
    this.bin = bin;
  }

  /** A container that has restarted publishes another port. */
  async followRestart(): Promise<void> {
    const directory = dirname(this.bin);
    await writeFile(join(directory, 'config'), clientConfig(directory, this.#container.port(22)));
    await untilListening(this.#container);
  }

  /** The number of successful logins so far. */
  async logins(): Promise<number> {
    return (await readLog(this.#container)).split('Accepted publickey').length - 1;
  }

  /** The number of open connections. */
  async connections(): Promise<number> {
    return Number(await this.shell('pgrep --count --full "^sshd-session: root@"'));
  }

  async disconnectAll(): Promise<void> {
    await this.shell('pkill --full "^sshd-session: root@"');
  }

  /** Runs a script in the server's container. @returns its stdout */
  async shell(script: string): Promise<string> {
    return (await this.#container.exec(['sh', '-c', script])).stdout;
  }
}

async function readLog(container: TestContainer): Promise<string> {
  return (await container.readFile(LOG)) ?? '';
}

/** @param container runs `SSHD` */
export async function untilListening(container: TestContainer): Promise<void> {
  await until('sshd to listen', async () => (await readLog(container)).includes('Server listening'));
}

/** @returns the directory of the `ssh` command */
async function installClient(stage: Stage, container: TestContainer): Promise<string> {
  const directory = await stage.directory();
  const at = (name: string) => join(directory, name);
  for (const { path, type, content, mode } of await entriesOf(
    await stage.docker.getContainer(container.id).getArchive({ path: '/client' }),
  )) {
    if (type === 'file') await writeFile(at(basename(path)), content, { mode });
  }
  const [hostKey, otherKey] = await Promise.all(
    ['ssh_host_ed25519_key.pub', 'key.pub'].map((name) => readFile(at(name), 'utf8')),
  );
  await writeFile(at('known_hosts'), `server ${hostKey}changed ${otherKey}`);
  await writeFile(at('config'), clientConfig(directory, container.port(22)));
  const ssh = `${at('loader')} --library-path ${directory} --argv0 ssh ${at('ssh')} -F ${at('config')}`;
  await mkdir(at('bin'));
  await writeFile(at('bin/ssh'), `#!/bin/sh\nexec ${ssh} "$@"\n`, { mode: 0o755 });
  return at('bin');
}
