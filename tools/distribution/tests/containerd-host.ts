import { execFile } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Docker } from '@rollcall/docker';
import type { Stage } from '@rollcall/testkit';
import { dockerTool, NestedEngine, newestEngineOptions } from '@rollcall/testkit';
import type { HubMirror } from './hub-mirror.ts';
import { workspace } from './packed.ts';

/** The default port of a balancer. */
const WEB_PORT = 8080;
const ROLLCALL = join(workspace, 'packages', 'cli', 'bin', 'rollcall.js');

/**
 * Debian's newest Docker with the containerd image store, the default of new installations. It runs in a container,
 * which the stage removes with everything on that engine.
 */
export class ContainerdHost {
  /** A client for the host's engine. */
  readonly client: Docker;
  readonly #engine: NestedEngine;
  readonly #compose: string;

  /** @param images are copied from the tests' engine */
  static async start(stage: Stage, images: readonly string[], hub: HubMirror): Promise<ContainerdHost> {
    const [options, compose] = await Promise.all([newestEngineOptions(stage), dockerTool('docker-compose')]);
    const engine = await NestedEngine.start(stage, {
      ...options,
      ...hub.configure(options),
      ports: [WEB_PORT],
    });
    await engine.load(await stage.docker.getImages({ names: images }));
    return new ContainerdHost(engine, compose);
  }

  private constructor(engine: NestedEngine, compose: string) {
    this.#engine = engine;
    this.#compose = compose;
    this.client = engine.client;
  }

  /** Where this machine reaches port 8080 of the host. */
  get url(): string {
    return `http://127.0.0.1:${this.#engine.container.port(WEB_PORT)}/`;
  }

  /** Runs the host's own `docker`. @returns its trimmed output */
  async docker(...args: string[]): Promise<string> {
    return await this.#engine.run('docker', ...args);
  }

  /** The size of the engine's data, which has a file system of its own. */
  async usedBytes(): Promise<number> {
    const table = await this.#engine.run('df', '--block-size=1', '--output=used', '/var/lib/docker');
    return Number(table.split('\n').at(-1));
  }

  /** Runs `docker build` on the host, which attaches a provenance attestation as it does for users. */
  async build(tag: string, dockerfile: string, ...options: string[]): Promise<void> {
    await this.#engine.container.writeFiles({ '/context/Dockerfile': dockerfile });
    await this.docker('build', '--quiet', '--tag', tag, ...options, '/context');
  }

  /** Runs `rollcall` on this machine against the host's engine. @returns stderr, then stdout */
  async rollcall(...args: string[]): Promise<string> {
    return await this.#run(process.execPath, [ROLLCALL, ...args]);
  }

  /** As `rollcall`, for Docker Compose. */
  async compose(...args: string[]): Promise<string> {
    return await this.#run(this.#compose, args);
  }

  /** As `rollcall`, for buildx. */
  async buildx(...args: string[]): Promise<string> {
    return await this.#run(await dockerTool('docker-buildx'), args);
  }

  /** For DOCKER_HOST on this machine. */
  get address(): string {
    return this.#engine.address;
  }

  async #run(file: string, args: readonly string[]): Promise<string> {
    const plugins = dirname(this.#compose);
    const env = {
      ...process.env,
      DOCKER_HOST: this.address,
      // `rollcall` finds the same Compose: as a plugin of docker, or by itself where there is no docker.
      DOCKER_CONFIG: dirname(plugins),
      PATH: [plugins, process.env['PATH']].join(delimiter),
    };
    const { stdout, stderr } = await promisify(execFile)(file, args, { env });
    return (stderr + stdout).trim();
  }
}
