import { condaProgram } from './conda.ts';
import type { TestContainer } from './container.ts';
import { SSHD } from './hosts/ssh-server.ts';
import { withPackages } from './packages.ts';
import type { Stage } from './stage.ts';
import { until } from './until.ts';

const DOCKERFILE = withPackages(['openssh-server', 'openssl', 'restic-rest-server']);

/** Serves backup repositories on the engine's bridge. `sftp` and `s3` each start a server, and return its settings. */
export class StorageServer {
  readonly container: TestContainer;
  readonly #stage: Stage;

  private constructor(container: TestContainer, stage: Stage) {
    this.container = container;
    this.#stage = stage;
  }

  static async start(stage: Stage): Promise<StorageServer> {
    const image = await stage.image('servers', DOCKERFILE);
    return new StorageServer(await stage.run({ image, cmd: ['sleep', 'infinity'] }), stage);
  }

  async sftp() {
    const { address } = this.container;
    await this.#shell(
      `mkdir -p /run/sshd ~/.ssh; ssh-keygen -N '' -f /key; cp /key.pub ~/.ssh/authorized_keys`,
    );
    await this.serve(2222, `${SSHD.join(' ')} -p 2222`);
    return {
      location: `sftp://root@${address}:2222//srv/sftp`,
      sshKey: await this.#shell('cat /key'),
      knownHosts: await this.#shell(`ssh-keyscan -T 60 -p 2222 ${address}`),
    };
  }

  async s3() {
    const content = await condaProgram(this.#stage, 'rclone', '1.73.3');
    await this.container.writeFiles({ '/rclone': { content, mode: 0o755 } });
    await this.serve(9000, '/rclone serve s3 --addr :9000 --auth-key team,s3-secret /srv');
    return {
      location: `s3:http://${this.container.address}:9000/bucket/shop`,
      environment: { AWS_ACCESS_KEY_ID: 'team', AWS_SECRET_ACCESS_KEY: 's3-secret' },
    };
  }

  /** Runs a command in the background, and waits until it listens. */
  async serve(port: number, command: string): Promise<void> {
    await this.#shell(`${command} &> /proc/1/fd/1 &`);
    await until(`port ${port} to open`, () => this.#shell(`: < /dev/tcp/127.0.0.1/${port}`));
  }

  async #shell(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.container.exec(['bash', '-ec', script]);
    if (exitCode !== 0) throw new Error(`${script} exited with ${exitCode}: ${stderr}`);
    return stdout.trim();
  }
}
