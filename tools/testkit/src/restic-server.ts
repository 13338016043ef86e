import { createHash } from 'node:crypto';
import type { TestContainer } from './container.ts';
import { withPackages } from './packages.ts';
import type { Stage } from './stage.ts';
import { until } from './until.ts';

const DOCKERFILE = withPackages(['restic', 'restic-rest-server']);
const LOGIN = 'team:rest-secret';
const HTPASSWD = `team:{SHA}${createHash('sha1').update('rest-secret').digest('base64')}\n`;

interface Options {
  /** Default: the engine's bridge, which containers on nested hosts also reach. */
  readonly network?: string;
  /** Keeps the repositories on a file system of this size, which `fill` needs. */
  readonly megabytes?: number;
  readonly appendOnly?: boolean;
}

interface Snapshot {
  readonly id: string;
  readonly time: string;
  readonly hostname: string;
  readonly tags?: string[];
  readonly paths: string[];
}

/** restic's REST server, with a login. Its container keeps its address and data while the server is stopped. */
export class ResticServer {
  /** The password with which `restic` opens the repositories. */
  readonly password = 'repository-secret';
  readonly container: TestContainer;
  readonly #options: Options;

  private constructor(container: TestContainer, options: Options) {
    this.container = container;
    this.#options = options;
  }

  static async start(stage: Stage, options: Options = {}): Promise<ResticServer> {
    const { network, megabytes } = options;
    const container = await stage.run({
      image: await stage.image('restic-server', DOCKERFILE),
      cmd: ['sleep', 'infinity'],
      files: { '/etc/htpasswd': HTPASSWD },
      ...(network !== undefined && { network }),
      ...(megabytes !== undefined && { tmpfs: { '/srv': `size=${megabytes}m` } }),
    });
    const server = new ResticServer(container, options);
    await server.start();
    return server;
  }

  url(repository = 'app', host = this.container.address): string {
    return `rest:http://${LOGIN}@${host}:8000/${repository}`;
  }

  async start(): Promise<void> {
    await this.#shell(
      'restic-rest-server --path /srv --htpasswd-file /etc/htpasswd "$@" &> /proc/1/fd/1 & echo $! > /run/server',
      ...(this.#options.appendOnly ? ['--append-only'] : []),
    );
    await until('the REST server to listen', () => this.#isListening());
  }

  /** Closes open connections too. */
  async stop(): Promise<void> {
    await this.#shell('kill -KILL $(< /run/server)');
    await until('the REST server to exit', async () => !(await this.#isListening()));
  }

  /** Uses up the free space, until `free` is called. */
  async fill(): Promise<void> {
    if (!this.#options.megabytes) throw new Error('Start the server with `megabytes` to fill it.');
    await this.#shell(`! head --bytes ${this.#options.megabytes + 1}M /dev/zero > /srv/filler`);
  }

  async free(): Promise<void> {
    await this.#shell('rm /srv/filler');
  }

  /** Runs Debian's restic on a repository's files, also while the server is stopped. @returns its stdout */
  async restic(args: readonly string[], repository = 'app'): Promise<string> {
    const script = `RESTIC_PASSWORD=${this.password} restic --no-cache --repo "$@"`;
    return await this.#shell(script, `/srv/${repository}`, ...args);
  }

  /** The oldest is first. */
  async snapshots(repository = 'app'): Promise<Snapshot[]> {
    return JSON.parse(await this.restic(['snapshots', '--json', '--no-lock'], repository));
  }

  async #isListening(): Promise<boolean> {
    return (await this.container.exec(['bash', '-c', ': < /dev/tcp/127.0.0.1/8000'])).exitCode === 0;
  }

  async #shell(script: string, ...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.container.exec(['bash', '-c', script, 'bash', ...args]);
    if (exitCode !== 0) throw new Error(`${script} exited with ${exitCode}: ${stderr}`);
    return stdout;
  }
}
