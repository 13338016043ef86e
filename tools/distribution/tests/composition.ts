import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { connectEngine } from '@rollcall/engine';
import { dockerTool, request, Stage, until } from '@rollcall/testkit';
import { workspace } from './packed.ts';

/** Runs a program with the stage's project. @returns what it prints */
type Program = (...args: string[]) => Promise<string>;

/** At most three nodes take turns. */
const REQUESTS = 10;
const ROLLCALL = join(workspace, 'packages', 'cli', 'bin', 'rollcall.js');

/** Enough time to drain on a busy machine. */
const LONG_DRAIN = { stop_grace_period: '120s', environment: { ROLLCALL_DRAIN_SECONDS: '60' } };

/** A project with the workspace's compose.yaml, on free ports. */
export class Composition {
  readonly stage: Stage;
  readonly #programs: Programs;
  #url = '';

  /** @param env variables for compose.yaml */
  static async open(name: string, env: Readonly<Record<string, string>>): Promise<Composition> {
    const stage = await Stage.open(name);
    try {
      return new Composition(stage, await programsFor(stage, env));
    } catch (error) {
      await stage.close();
      throw error;
    }
  }

  private constructor(stage: Stage, programs: Programs) {
    this.stage = stage;
    this.#programs = programs;
  }

  /** Runs a command of Compose on the project. */
  async compose(...words: string[]): Promise<string> {
    return await this.#programs.compose(...words);
  }

  /** Runs a command of `rollcall` on the project. */
  async rollcall(...words: string[]): Promise<string> {
    return await this.#programs.rollcall(...words);
  }

  /** Changes the compose file, and runs `rollcall deploy --compose`. @returns its stdout and stderr */
  async deployWith(changes: Changes, ...options: string[]): Promise<string> {
    const { define, files, rollcallWithProgress } = this.#programs;
    await define({}, changes);
    return await rollcallWithProgress(
      'deploy',
      '--compose',
      ...files,
      ...options,
      '--watch',
      '1',
      '--ready-limit',
      '600',
    );
  }

  /** Sets variables of the web nodes in the compose file, and replaces them by `rollcall deploy --compose`. */
  async deploy(environment: Readonly<Record<string, string>>): Promise<string> {
    const { define, files, rollcall } = this.#programs;
    await define(environment);
    return await rollcall('deploy', '--compose', ...files, '--watch', '1', '--ready-limit', '600');
  }

  /** `docker compose up --scale webapp=COUNT`, then waits until exactly these nodes answer. @returns their names */
  async scale(count: number): Promise<string[]> {
    await this.#programs.compose('up', '--detach', '--scale', `webapp=${count}`);
    this.#url = `http://${await this.#programs.compose('port', 'haproxy', '80')}`;
    const wanted = await this.ids('webapp');
    await this.untilAnswering(wanted);
    return wanted;
  }

  /** Waits until exactly these nodes answer. */
  async untilAnswering(wanted: readonly string[]): Promise<void> {
    await until(`answers of ${wanted.join(', ')}`, () => this.#answering(), {
      accept: (seen) => seen.join() === wanted.join(),
    });
  }

  /** The node names of a service's containers. */
  async ids(service: string): Promise<string[]> {
    const ids = (await this.#programs.compose('ps', '--quiet', service)).split('\n').filter(Boolean);
    return ids.map((id) => id.slice(0, 12)).sort();
  }

  /** The name of the container of a node. */
  async containerOf(node: string): Promise<string> {
    const { Name } = await this.stage.docker.getContainer(node).inspect();
    return Name.slice(1);
  }

  async exec(service: string, ...argv: string[]): Promise<string> {
    return await this.#programs.compose('exec', '-T', service, ...argv);
  }

  /** The project's name. */
  get name(): string {
    return this.stage.id;
  }

  /** The balancer's address. */
  get url(): string {
    return this.#url;
  }

  async close(): Promise<void> {
    try {
      await this.#programs.compose('down', '--remove-orphans', '--volumes', '--timeout', '10');
    } finally {
      await this.stage.close();
    }
  }

  /** It sends enough requests for each to get several. */
  async #answering(): Promise<string[]> {
    const hosts = new Set<string>();
    for (let sent = 0; sent < REQUESTS; sent += 1) {
      const answer = await request(this.#url);
      hosts.add(answer.status === 200 ? answer.json<{ host: string }>().host : `status ${answer.status}`);
    }
    return [...hosts].sort();
  }
}

/** Service -> keys to add to its definition. */
type Changes = Readonly<Record<string, object>>;

interface Programs {
  readonly compose: Program;
  readonly rollcall: Program;
  readonly rollcallWithProgress: Program;
  /** Sets variables of the web nodes in the compose file. */
  readonly define: (environment: Readonly<Record<string, string>>, changes?: Changes) => Promise<void>;
  readonly files: readonly string[];
}

async function programsFor(stage: Stage, env: Readonly<Record<string, string>>): Promise<Programs> {
  const [program, { host }, directory] = await Promise.all([
    dockerTool('docker-compose'),
    connectEngine({ workspace }),
    stage.directory(),
  ]);
  const override = join(directory, 'override.json');
  const labelled = { labels: stage.labels };
  const haproxy = { ...labelled, ...LONG_DRAIN };
  const define: Programs['define'] = async (variables, changes = {}) => {
    const webapp = { ...haproxy, environment: { ...LONG_DRAIN.environment, ...variables } };
    const services: Record<string, object> = { haproxy, webapp };
    for (const [name, keys] of Object.entries(changes))
      services[name] = { ...(services[name] ?? labelled), ...keys };
    await writeFile(override, JSON.stringify({ services, networks: { default: labelled } }));
  };
  await define({});
  const files = ['-f', join(workspace, 'compose.yaml'), '-f', override];
  const plugins = dirname(program);
  const options = {
    env: {
      ...process.env,
      DOCKER_HOST: host,
      // `rollcall` finds the same Compose: as a plugin of docker, or where there is no docker by itself.
      DOCKER_CONFIG: dirname(plugins),
      PATH: [plugins, process.env['PATH']].join(delimiter),
      PUBLISH_HTTP: '127.0.0.1:',
      PUBLISH_STATS: '127.0.0.1:',
      ...env,
    },
  };
  const run = async (file: string, args: readonly string[]) =>
    (await promisify(execFile)(file, args, options)).stdout.trim();
  return {
    compose: (...args) => run(program, ['-p', stage.id, ...files, ...args]),
    rollcall: (...args) => run(process.execPath, [ROLLCALL, ...args, '--cluster', stage.id]),
    rollcallWithProgress: async (...args) => {
      const { stdout, stderr } = await promisify(execFile)(
        process.execPath,
        [ROLLCALL, ...args, '--cluster', stage.id],
        options,
      );
      return stderr + stdout;
    },
    define,
    files,
  };
}
