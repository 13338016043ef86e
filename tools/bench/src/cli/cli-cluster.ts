import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '@rollcall/lab';
import { outerEnvironment, type Stage, threeFreePorts } from '@rollcall/testkit';

export const PROGRAM = join(WORKSPACE, 'packages/cli/bin/rollcall.js');

/** The part of `rollcall ps --json` that the benchmark reads. */
interface Overview {
  readonly nodes: readonly { readonly role: string; readonly container: { readonly id: string } | null }[];
}

interface ProcessOptions {
  readonly cwd: string;
  readonly env: Record<string, string>;
}

interface Ports {
  readonly http: string;
  readonly stats: string;
}

/** A cluster that the real CLI manages, with a unique name and free ports. */
export class CliCluster {
  readonly stage: Stage;
  readonly #processOptions: ProcessOptions;
  readonly #ports: Ports;

  static async open(stage: Stage): Promise<CliCluster> {
    const { host } = await connectEngine({ workspace: WORKSPACE });
    const [http, stats] = await threeFreePorts();
    // The directory is empty, so that the CLI does not read the workspace's compose.yaml.
    const cwd = await stage.directory();
    return new CliCluster(stage, { cwd, env: { ...outerEnvironment(), DOCKER_HOST: host } }, { http, stats });
  }

  private constructor(stage: Stage, processOptions: ProcessOptions, ports: Ports) {
    this.stage = stage;
    this.#processOptions = processOptions;
    this.#ports = ports;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#ports.http}`;
  }

  async start(image: string): Promise<void> {
    await this.run('up', '--image', image, '--http', this.#ports.http, '--stats', this.#ports.stats);
  }

  /** Runs a command and returns its output. @throws Error if it fails */
  async run(...words: string[]): Promise<string> {
    const args = [PROGRAM, ...words, '--cluster', this.stage.id];
    return (await promisify(execFile)(process.execPath, args, this.#processOptions)).stdout;
  }

  /** Runs a command. @returns how long it took, including the start of Node */
  async seconds(...words: string[]): Promise<number> {
    const from = performance.now();
    await this.run(...words);
    return (performance.now() - from) / 1_000;
  }

  async balancer(): Promise<{ readonly id: string }> {
    const { nodes }: Overview = JSON.parse(await this.run('ps', '--json'));
    const container = nodes.find(({ role }) => role === 'balancer')?.container;
    if (!container) throw new Error('`rollcall ps` shows no balancer.');
    return container;
  }

  async close(): Promise<void> {
    await this.run('down', '--volumes');
  }
}
