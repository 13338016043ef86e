import { execFile, spawn } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Docker, dockerAt, progressError } from '@rollcall/docker';
import { type Stage, type TestContainer, until } from '@rollcall/testkit';
import { dockerTool, newestDockerRoot } from './docker-tool.ts';
import { workspace } from './packed.ts';
import { START } from './swarm-host.ts';

const ENGINE_PORT = 2375;
/** The default port of a balancer. */
const WEB_PORT = 8080;
const ROLLCALL = join(workspace, 'packages', 'cli', 'bin', 'rollcall.js');

/** The links are those that the packages' installation scripts would create. */
const START_ENGINE = `ln -s mawk /usr/bin/awk
for name in iptables ip6tables; do ln -s xtables-nft-multi /usr/sbin/$name; done
${START.trim()} --feature containerd-snapshotter=true --host unix:///var/run/docker.sock \\
  --host tcp://0.0.0.0:${ENGINE_PORT} --tls=false`;

/**
 * Debian's newest Docker with the containerd image store, the default of new installations. It runs in a container,
 * which the stage removes with everything on that engine.
 */
export class ContainerdHost {
  /** A client for the host's engine. */
  readonly client: Docker;
  readonly #container: TestContainer;
  readonly #compose: string;

  /** @param images are copied from the tests' engine */
  static async start(stage: Stage, images: readonly string[]): Promise<ContainerdHost> {
    const [image, compose] = await Promise.all([importRoot(stage), dockerTool('docker-compose')]);
    const container = await stage.run({
      image,
      privileged: true,
      ports: [ENGINE_PORT, WEB_PORT],
      cmd: ['sh', '-c', START_ENGINE],
    });
    const host = new ContainerdHost(container, compose);
    await until('the engine with the containerd image store', () => host.client.version(), {
      limitMs: 300_000,
    });
    const archive = await stage.docker.getImages({ names: images });
    await requireSuccess(host.client, await host.client.loadImage(archive));
    return host;
  }

  private constructor(container: TestContainer, compose: string) {
    this.#container = container;
    this.#compose = compose;
    this.client = dockerAt({ DOCKER_HOST: this.address });
  }

  /** Where this machine reaches port 8080 of the host. */
  get url(): string {
    return `http://127.0.0.1:${this.#container.port(WEB_PORT)}/`;
  }

  /** Runs the host's own `docker`. @returns its trimmed output */
  async docker(...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#container.exec(['docker', ...args]);
    if (exitCode === 0) return stdout.trim();
    throw new Error(`docker ${args.join(' ')} exited with code ${exitCode}: ${stderr || stdout}`);
  }

  /** Runs `docker build` on the host, which attaches a provenance attestation as it does for users. */
  async build(tag: string, dockerfile: string, ...options: string[]): Promise<void> {
    await this.#container.writeFiles({ '/context/Dockerfile': dockerfile });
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

  /** For DOCKER_HOST on this machine. */
  get address(): string {
    return `tcp://127.0.0.1:${this.#container.port(ENGINE_PORT)}`;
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

/** @returns the name of an image with the engine */
async function importRoot(stage: Stage): Promise<string> {
  const repo = `${stage.id}-containerd-host`;
  const labels = Object.entries(stage.labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const changes = [`LABEL ${labels.join(' ')}`, 'VOLUME /var/lib/docker'].join('\n');
  const tar = spawn('tar', [
    '--create',
    '--directory',
    await newestDockerRoot(),
    '--exclude=./usr/share',
    '.',
  ]);
  stage.ownImage(repo);
  await requireSuccess(stage.docker, await stage.docker.importImage(tar.stdout, { repo, changes }));
  return repo;
}

async function requireSuccess(docker: Docker, progress: NodeJS.ReadableStream): Promise<void> {
  const problem = await progressError(docker, progress);
  if (problem !== undefined) throw new Error(problem);
}
