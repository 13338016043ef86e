import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { type Container, execIn } from '@rollcall/docker';
import {
  dockerTool,
  outerEnvironment,
  type Stage,
  type TestContainer,
  threeFreePorts,
} from '@rollcall/testkit';
import type { Release } from './release.ts';

/** This timeout allows for a busy machine. */
const READY_LIMIT_SECONDS = '600';

/** A cluster that is managed by the CLIs of several releases. */
export class UpgradedCluster {
  readonly name: string;
  /** The working directory of the commands. */
  readonly directory: string;
  /** These avoid conflicts with other clusters. */
  readonly ports: { readonly http: string; readonly stats: string };
  readonly #stage: Stage;
  readonly #env: NodeJS.ProcessEnv;

  static async open(stage: Stage, host: string): Promise<UpgradedCluster> {
    const DOCKER_CONFIG = dirname(dirname(await dockerTool('docker-compose')));
    const env = { ...outerEnvironment(), DOCKER_HOST: host, DOCKER_CONFIG };
    const [http, , stats] = await threeFreePorts();
    return new UpgradedCluster(stage, await stage.directory(), env, { http, stats });
  }

  private constructor(
    stage: Stage,
    directory: string,
    env: NodeJS.ProcessEnv,
    ports: UpgradedCluster['ports'],
  ) {
    this.name = stage.id;
    this.directory = directory;
    this.ports = ports;
    this.#stage = stage;
    this.#env = env;
  }

  /** Runs a release's CLI against this cluster. @throws Error with the output if the command fails */
  async run(
    { program }: Release,
    words: readonly string[],
    onLine: (line: string) => void = () => {},
  ): Promise<string> {
    const child = spawn(process.execPath, [program, ...words.toSpliced(1, 0, '--cluster', this.name)], {
      cwd: this.directory,
      env: this.#env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const ended = once(child, 'close');
    const printed = { stdout: '', all: '' };
    for (const stream of ['stdout', 'stderr'] as const) {
      createInterface({ input: child[stream] }).on('line', (line) => {
        if (stream === 'stdout') printed.stdout += `${line}\n`;
        printed.all += `${line}\n`;
        onLine(line);
      });
    }
    const [code] = await ended;
    if (code === 0) return printed.stdout;
    throw new Error(`${program} ${words.join(' ')} exited with ${code}:\n${printed.all}`);
  }

  /** Returns the balancers' published URLs with this host name. */
  async urls(release: Release, host: string): Promise<[string, ...string[]]> {
    const { nodes } = JSON.parse(await this.run(release, ['ps', '--json']));
    const published = nodes.flatMap(({ container }: { container: { published?: { http: number } } }) =>
      container.published ? [`http://${host}:${container.published.http}`] : [],
    );
    return published;
  }

  /** Starts an unmanaged node of a release, like `docker run`. */
  async join(release: Release, name: string): Promise<TestContainer> {
    return await this.#stage.run({
      image: `rollcall/webapp:${release.tag}`,
      hostname: name,
      network: this.name,
      aliases: ['rollcall'],
      env: { ROLLCALL_GOSSIP_KEY: await this.#gossipKey() },
    });
  }

  /** Compares the sources of the nodes with a release's, without relying on the CLI. @throws Error if any differs */
  async requireSourcesOf(release: Release): Promise<void> {
    const label = [`rollcall.cluster=${this.name}`, 'rollcall.role'];
    const nodes = await this.#stage.docker.listContainers({ filters: { label } });
    if (nodes.length === 0) throw new Error(`${this.name} has no running nodes`);
    for (const { Id, Names, Labels } of nodes) {
      if (Labels['rollcall.role'] === 'plain') continue;
      const container = this.#stage.docker.getContainer(Id);
      const { stdout } = await execIn(container, ['cat', '/opt/rollcall/role/sources.json']);
      const { image, sources } = JSON.parse(stdout || '{}');
      const wanted = image && (await this.#stage.docker.getImage(`${image}:${release.tag}`).inspect());
      if (!wanted || wanted.Config.Labels['rollcall.sources'] !== sources)
        throw new Error(`${Names} was not upgraded`);
    }
  }

  async #gossipKey(): Promise<string> {
    const balancer: Container = this.#stage.docker.getContainer(`${this.name}-ha`);
    return (await execIn(balancer, ['cat', '/etc/rollcall/gossip.key'])).stdout.trim();
  }

  /** The options that extend the readiness timeout. */
  readonly patience = ['--ready-limit', READY_LIMIT_SECONDS];
}
