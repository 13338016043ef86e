import { type ContainerOptions, type Stage, type TestContainer, until } from '@rollcall/testkit';
import { INSTALL_SSH, SSHD, SshServer } from './ssh-server.ts';
import { DOCKERFILE, START } from './swarm-host.ts';

/** The rule has no target, so it only counts. */
const START_SERVER = `iptables --append INPUT --protocol tcp --dport 22
${SSHD.join(' ')} &
${START}`;

/** A server with only Docker and sshd: a container, which the stage removes with everything on its engine. */
export class RemoteServer {
  /** The engine's address, for an `ssh` from `bin`. */
  readonly host = 'ssh://server';
  readonly #container: TestContainer;
  readonly #ssh: SshServer;

  /** @param ports the server's ports that this machine needs to reach */
  static async start(
    stage: Stage,
    { ports = [], ...networking }: Pick<ContainerOptions, 'ports' | 'network' | 'aliases'> = {},
  ): Promise<RemoteServer> {
    const container = await stage.run({
      image: await stage.image('server', DOCKERFILE + INSTALL_SSH),
      ...networking,
      privileged: true,
      ports: [22, ...ports],
      cmd: ['sh', '-c', START_SERVER],
    });
    const ssh = await SshServer.attach(stage, stage.docker.getContainer(container.id));
    const server = new RemoteServer(container, ssh);
    await until('the engine of the server', () => server.shell('docker version'), { limitMs: 300_000 });
    return server;
  }

  private constructor(container: TestContainer, ssh: SshServer) {
    this.#container = container;
    this.#ssh = ssh;
  }

  /** For PATH: has an `ssh` that can log in to the server. */
  get bin(): string {
    return this.#ssh.bin;
  }

  /** The port of 127.0.0.1 that leads to a port which the server publishes on all of its addresses. */
  port(serverPort: number): number {
    return this.#container.port(serverPort);
  }

  /**
   * Runs a script on the server.
   *
   * @returns its trimmed stdout
   * @throws Error if it fails
   */
  async shell(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#container.exec(['sh', '-c', script]);
    if (exitCode === 0) return stdout.trim();
    throw new Error(`\`${script}\` exited with code ${exitCode} on the server: ${stderr || stdout}`);
  }

  /** Breaks every SSH connection. */
  async disconnectAll(): Promise<void> {
    await this.#ssh.disconnectAll();
  }

  /** The bytes that have arrived over SSH so far, including packet headers. */
  async bytesReceived(): Promise<number> {
    const rule = await this.shell('iptables --list INPUT --numeric --verbose --exact | grep dpt:22');
    return Number(rule.split(/\s+/)[1]);
  }
}
