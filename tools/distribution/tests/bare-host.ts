import { hostImage, NestedEngine, request, requireSuccess, type Stage, until } from '@rollcall/testkit';

const REGISTRY_PORT = 5000;

const REGISTRY = `version: 0.1
storage: { filesystem: { rootdirectory: /var/lib/docker/registry } }
http: { addr: ":${REGISTRY_PORT}" }
`;

/** A machine with an engine that has no image, and with a registry: a container, so that nothing else is on it. */
export class BareHost {
  readonly #stage: Stage;
  readonly #engine: NestedEngine;
  readonly #webPort: number;

  /** @param webPort published on this machine, too */
  static async start(stage: Stage, webPort: number): Promise<BareHost> {
    const engine = await NestedEngine.start(stage, {
      image: await hostImage(stage),
      ports: [webPort, REGISTRY_PORT],
      files: { '/registry.yml': REGISTRY },
      prepare: 'docker-registry serve /registry.yml > /registry.log 2>&1 &',
    });
    const registry = `http://127.0.0.1:${engine.container.port(REGISTRY_PORT)}/v2/`;
    await until('the registry of the bare host', async () => (await request(registry)).status === 200);
    return new BareHost(stage, engine, webPort);
  }

  private constructor(stage: Stage, engine: NestedEngine, webPort: number) {
    this.#stage = stage;
    this.#engine = engine;
    this.#webPort = webPort;
  }

  /** For DOCKER_HOST on this machine. */
  get engine(): string {
    return this.#engine.address;
  }

  /** The registry's address, as the host's engine reaches it. */
  get registry(): string {
    return `127.0.0.1:${REGISTRY_PORT}`;
  }

  /** Where this machine reaches what the host publishes on all of its addresses. */
  get url(): string {
    return `http://127.0.0.1:${this.#engine.container.port(this.#webPort)}/`;
  }

  /** Pushes an image of the tests' engine to the registry. */
  async publish(image: string, version: string): Promise<void> {
    const { docker } = this.#stage;
    const repo = `127.0.0.1:${this.#engine.container.port(REGISTRY_PORT)}/${image}`;
    await docker.getImage(image).tag({ repo, tag: version });
    this.#stage.ownImage(`${repo}:${version}`);
    const pushing = await docker.getImage(`${repo}:${version}`).push({ authconfig: {} });
    await requireSuccess(docker, pushing);
  }

  /** Everything that is on the engine, but the networks that it always has. */
  async leftovers(): Promise<string[]> {
    const found = await Promise.all([
      this.#engine.run('docker', 'ps', '--all', '--format', 'container {{.Names}}'),
      this.#engine.run('docker', 'images', '--all', '--format', 'image {{.Repository}}:{{.Tag}} {{.ID}}'),
      this.#engine.run('docker', 'volume', 'ls', '--format', 'volume {{.Name}}'),
      this.#engine.run('docker', 'network', 'ls', '--filter', 'type=custom', '--format', 'network {{.Name}}'),
    ]);
    return found.flatMap((lines) => lines.split('\n').filter(Boolean));
  }
}
