import type { Stage } from '../stage.ts';
import { until } from '../until.ts';
import { hostImage, NestedEngine, type NestedEngineOptions } from './nested-engine.ts';
import { LOG, SSHD, SshServer } from './ssh-server.ts';

/** The rule has no target, so it only counts. */
const PREPARE = `iptables --append INPUT --protocol tcp --dport 22
mkdir -p /run/sshd
rm -f ${LOG}
${SSHD.join(' ')} &`;

/** A server with only Docker and sshd: a container, which the stage removes with everything on its engine. */
export class RemoteServer {
  /** The engine's address, for an `ssh` from `bin`. */
  readonly host = 'ssh://server';
  readonly #engine: NestedEngine;
  readonly #ssh: SshServer;

  /** @param ports the server's ports that this machine needs to reach */
  static async start(
    stage: Stage,
    {
      ports = [],
      ...options
    }: Pick<NestedEngineOptions, 'ports' | 'network' | 'aliases' | 'dataDirectory' | 'images'> = {},
  ): Promise<RemoteServer> {
    const engine = await NestedEngine.start(stage, {
      image: await hostImage(stage),
      ...options,
      ports: [22, ...ports],
      prepare: PREPARE,
    });
    return new RemoteServer(engine, await SshServer.attach(stage, engine.container));
  }

  private constructor(engine: NestedEngine, ssh: SshServer) {
    this.#engine = engine;
    this.#ssh = ssh;
  }

  /** For PATH: has an `ssh` that can log in to the server. */
  get bin(): string {
    return this.#ssh.bin;
  }

  /** The port of 127.0.0.1 that leads to a port which the server publishes on all of its addresses. */
  port(serverPort: number): number {
    return this.#engine.container.port(serverPort);
  }

  /**
   * Runs a script on the server.
   *
   * @returns its trimmed stdout
   * @throws Error if it fails
   */
  async shell(script: string): Promise<string> {
    return await this.#engine.run('sh', '-c', script);
  }

  /** Imports an archive of images, as `docker load` does. */
  async load(archive: NodeJS.ReadableStream): Promise<void> {
    await this.#engine.load(archive);
  }

  /** Cuts the power and boots again, which needs a `dataDirectory`. Docker responds once it has started its containers. */
  async reboot(): Promise<void> {
    const { container } = this.#engine;
    await container.kill();
    await container.waitForExit();
    await container.start();
    await until('the engine after a reboot', () => this.shell('docker info'), { limitMs: 300_000 });
    await this.#ssh.followRestart();
  }

  /** Cuts the power for good. Without a `dataDirectory`, nothing of its engine remains. */
  async destroy(): Promise<void> {
    await this.#engine.container.kill();
    await this.#engine.container.waitForExit();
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
