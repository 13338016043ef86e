import type { Stage } from '@rollcall/testkit';
import { NestedEngine, SERVER_IMAGES } from '@rollcall/testkit';

/** The default port of the balancer in the compose and stack files. */
const WEB_PORT = 8080;
const HTTPS_PORT = 443;

/** A container with its own Docker engine that stands in for a host. */
export class SwarmHost {
  readonly name: string;
  readonly engine: NestedEngine;

  /** @param image from `hostImage` */
  static async start(stage: Stage, image: string, network: string, name: string): Promise<SwarmHost> {
    const options = {
      image,
      network,
      hostname: name,
      aliases: [name],
      ports: [WEB_PORT, HTTPS_PORT],
      images: SERVER_IMAGES,
    };
    return new SwarmHost(await NestedEngine.start(stage, options), name);
  }

  private constructor(engine: NestedEngine, name: string) {
    this.engine = engine;
    this.name = name;
  }

  /** The balancer's address, as published on this machine. */
  get url(): string {
    return `http://127.0.0.1:${this.engine.container.port(WEB_PORT)}`;
  }

  get httpsPort(): number {
    return this.engine.container.port(HTTPS_PORT);
  }

  /** Runs `docker` on the host. @returns its trimmed output */
  async docker(...args: string[]): Promise<string> {
    return await this.engine.run('docker', ...args);
  }

  /** Swarm's tasks, and the logs of the host's containers and engine. `docker service logs` hangs if a host is down. */
  async describe(): Promise<string> {
    const script = `exec 2>&1
      docker node ls && docker stack ps --no-trunc rollcall
      for id in $(docker ps --all --quiet); do
        docker ps --all --filter id=$id --format '-- {{.ID}} {{.Names}}: {{.Status}}'
        docker logs --tail 25 $id
      done`;
    const { container } = this.engine;
    const state = await container
      .exec(['timeout', '60', 'sh', '-c', script])
      .then(({ stdout }) => stdout, String);
    const log = await container.logs().catch(String);
    return [`== ${this.name}`, state, '-- dockerd', ...log.split('\n').slice(-30)].join('\n');
  }
}
