import { readdirSync, readFileSync } from 'node:fs';
import type { Duplex, Writable } from 'node:stream';
import {
  type ArchiveFiles,
  archiveOf,
  type Container,
  type ContainerInfo,
  type ExecResult,
  execIn,
  firstFileOf,
  linesOf,
  type Output,
  type OutputLine,
  outputOf,
} from '@rollcall/docker';
import { TestkitError } from './errors.ts';
import { ProcRoot } from './proc-root.ts';
import { until } from './until.ts';

/** The streams of an attached container, as `docker run --interactive` has them. */
export interface Attached {
  readonly input: Writable;
  /** The stream closes when the container exits. */
  readonly output: AsyncIterable<OutputLine>;
}

export type Health = 'starting' | 'healthy' | 'unhealthy' | 'none';

/** A container of a stage. Made by `stage.create()` or `stage.run()`, removed by `stage.close()`. */
export class TestContainer {
  readonly id: string;
  readonly #container: Container;
  #started: ContainerInfo | undefined;
  #root: ProcRoot | undefined;

  constructor(container: Container) {
    this.id = container.id;
    this.#container = container;
  }

  async start(): Promise<void> {
    await this.#container.start();
    this.#started = await this.inspect();
  }

  /** Requires the `attachable` option. Attach before starting the container to receive all output. */
  async attach(): Promise<Attached> {
    const streams = { stream: true, stdin: true, stdout: true, stderr: true };
    // Hijack the connection, so that stdin can be closed before the output is complete.
    const connection = (await this.#container.attach({ ...streams, hijack: true })) as Duplex;
    return { input: connection, output: linesOf(connection) };
  }

  /**
   * Stops the container like `docker stop -t`, and waits for it to exit. The default timeout is long enough
   * for a node with `AMPLE_TIME`.
   * @returns its exit code
   */
  async stop({ timeoutSeconds = 150 } = {}): Promise<number> {
    await this.#container.stop({ t: timeoutSeconds }).catch(ignoreStatus(304));
    return await this.waitForExit();
  }

  /** Sends a signal like `docker kill`, without waiting for the container to exit. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await this.#container.kill({ signal });
  }

  /** Pauses the container, and retries on failure, because the kernel cannot always freeze a process. */
  async pause(): Promise<void> {
    await until('the container to be paused', async () => {
      await this.#container.pause();
      return true;
    });
  }

  async unpause(): Promise<void> {
    await this.#container.unpause();
  }

  /** Restarts the container. Its published ports and address may change. */
  async restart({ timeoutSeconds = 150 } = {}): Promise<void> {
    await this.#container.restart({ t: timeoutSeconds });
    this.#started = await this.inspect();
  }

  /** Waits until the container has exited. @returns its exit code */
  async waitForExit(): Promise<number> {
    const { StatusCode } = await this.#container.wait();
    return StatusCode;
  }

  /** Runs a command to completion in the running container, without a shell. */
  async exec(argv: readonly string[], options: { user?: string } = {}): Promise<ExecResult> {
    return await execIn(this.#container, argv, options);
  }

  /** Reads a text file, even from a paused or exited container; undefined if the file is missing. */
  async readFile(path: string): Promise<string | undefined> {
    const local = (await this.#procRoot()).read(path, (file) => readFileSync(file, 'utf8'));
    if (local) return local.value;
    // The engine's archives lack files on a tmpfs, so a running container reads the file itself.
    const result = await this.exec(['cat', path], { user: '0' }).catch(ignoreStatus(409));
    if (result?.exitCode === 0) return result.stdout;
    if (result?.stderr.includes('No such file')) return undefined;
    const archive = await this.#container.getArchive({ path }).catch(ignoreStatus(404));
    return archive && (await firstFileOf(archive));
  }

  /** The sorted names in a directory of the running container, without hidden ones; none when it does not exist. */
  async list(path: string): Promise<string[]> {
    const local = (await this.#procRoot()).read(path, (directory) => readdirSync(directory));
    const names = local ? (local.value ?? []) : (await this.exec(['ls', path])).stdout.split('\n');
    return names.filter((name) => /^[^.]/.test(name)).sort();
  }

  async #procRoot(): Promise<ProcRoot> {
    if (!this.#root?.isReadable) this.#root = new ProcRoot(this.id, (await this.inspect()).State.Pid);
    return this.#root;
  }

  async writeFiles(files: ArchiveFiles): Promise<void> {
    await this.#container.putArchive(archiveOf(files), { path: '/' });
  }

  /** All output so far, both streams in the order in which the engine got them. */
  async logs(): Promise<string> {
    return (await this.output()).both;
  }

  /** Like `logs()`, but also returns stdout and stderr separately. */
  async output(): Promise<Output> {
    return await outputOf([await this.#container.logs({ follow: false, stdout: true, stderr: true })]);
  }

  /** The JSON lines of the output that name this service. */
  async logsJson(service: string): Promise<Record<string, unknown>[]> {
    return (await this.logs()).split('\n').flatMap((line) => {
      const entry = parseJsonLine(line);
      return entry?.['service'] === service ? [entry] : [];
    });
  }

  async inspect(): Promise<ContainerInfo> {
    return await this.#container.inspect();
  }

  async health(): Promise<Health> {
    return ((await this.inspect()).State.Health?.Status ?? 'none') as Health;
  }

  /** The IPv4 address in the container's (first) network, as of its last start. */
  get address(): string {
    const networks = Object.values(this.#started?.NetworkSettings.Networks ?? {});
    const address = networks.find((network) => network.IPAddress)?.IPAddress;
    if (!address) throw new TestkitError('NOT_THERE', `Container ${this.id} has no address: is it running?`);
    return address;
  }

  /** The port on 127.0.0.1 at which a port of the container is published, as of its last start. */
  port(containerPort: number): number {
    const port = this.#started?.NetworkSettings.Ports[`${containerPort}/tcp`]?.[0]?.HostPort;
    if (!port) {
      throw new TestkitError(
        'NOT_THERE',
        `Container ${this.id} does not publish port ${containerPort}: list it in "ports" and start the container.`,
      );
    }
    return Number(port);
  }
}

function parseJsonLine(line: string): Record<string, unknown> | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

/** Ignores engine errors with these HTTP statuses, such as 404 for an object that is already removed. */
export function ignoreStatus(...statuses: number[]): (error: unknown) => undefined {
  return (error) => {
    if (statuses.includes((error as { statusCode?: number }).statusCode ?? 0)) return undefined;
    throw error;
  };
}
