import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type Container, entriesOf, execIn, outputOf } from '@rollcall/docker';
import { type Stage, until } from '@rollcall/testkit';

/** The image also provides the client, with its loader and libraries, because this machine may have no ssh. */
export const INSTALL_SSH = `RUN apt-get update && apt-get install --yes docker-cli openssh-client openssh-server procps
RUN set -eu; mkdir -p /client /run/sshd /root/.ssh; cd /client; \\
    cp /usr/bin/ssh $(ldd /usr/bin/ssh | grep -o '/[^ ]*') /etc/ssh/ssh_host_ed25519_key.pub .; mv ld-linux* loader; \\
    ssh-keygen -q -t ed25519 -N '' -f key; cp key.pub /root/.ssh/authorized_keys
`;

/** Penalties would lock the tests out after those that fail to log in. */
export const SSHD = ['/usr/sbin/sshd', '-D', '-e', '-o', 'PerSourcePenalties=no'];

/** The host names that a test can use. The first match of a setting wins. */
const clientConfig = (directory: string, port: string) => `
Host unknown-key
  HostKeyAlias unknown
Host changed-key
  HostKeyAlias changed
Host unknown-user
  User nobody
Host behind-jump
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
  readonly #container: Container;

  /** Starts one whose `docker` uses the engine of the tests. */
  static async start(stage: Stage, engineSocket: string): Promise<SshServer> {
    const container = await stage.docker.createContainer({
      Image: await stage.image('sshd', `FROM rollcall/os\n${INSTALL_SSH}`),
      Cmd: SSHD,
      Labels: stage.labels,
      ExposedPorts: { '22/tcp': {} },
      HostConfig: {
        Binds: [`${engineSocket}:/run/docker.sock`],
        PortBindings: { '22/tcp': [{ HostIp: '127.0.0.1', HostPort: '' }] },
      },
    });
    await container.start();
    return await SshServer.attach(stage, container);
  }

  /** @param container runs `SSHD` from an image with `INSTALL_SSH`, and publishes port 22 */
  static async attach(stage: Stage, container: Container): Promise<SshServer> {
    const server = new SshServer(container, await installClient(container, await stage.folder()));
    await until('sshd to listen', async () => (await server.#log()).includes('Server listening'));
    return server;
  }

  private constructor(container: Container, bin: string) {
    this.#container = container;
    this.bin = bin;
  }

  /** The number of successful logins so far. */
  async logins(): Promise<number> {
    return (await this.#log()).split('Accepted publickey').length - 1;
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
    return (await execIn(this.#container, ['sh', '-c', script])).stdout;
  }

  async remove(): Promise<void> {
    await this.#container.remove({ force: true });
  }

  async #log(): Promise<string> {
    return (await outputOf([await this.#container.logs({ stderr: true })])).stderr;
  }
}

/** @returns the directory of the `ssh` command */
async function installClient(container: Container, directory: string): Promise<string> {
  const at = (name: string) => join(directory, name);
  for (const { path, type, content, mode } of await entriesOf(
    await container.getArchive({ path: '/client' }),
  )) {
    if (type === 'file') await writeFile(at(basename(path)), content, { mode });
  }
  const [hostKey, otherKey] = await Promise.all(
    ['ssh_host_ed25519_key.pub', 'key.pub'].map((name) => readFile(at(name), 'utf8')),
  );
  await writeFile(at('known_hosts'), `server ${hostKey}changed ${otherKey}`);
  const { Ports } = (await container.inspect()).NetworkSettings;
  await writeFile(at('config'), clientConfig(directory, Ports['22/tcp']?.[0]?.HostPort ?? ''));
  const ssh = `${at('loader')} --library-path ${directory} --argv0 ssh ${at('ssh')} -F ${at('config')}`;
  await mkdir(at('bin'));
  await writeFile(at('bin/ssh'), `#!/bin/sh\nexec ${ssh} "$@"\n`, { mode: 0o755 });
  return at('bin');
}
