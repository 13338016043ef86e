import { hostImage, type Stage, type TestContainer, until } from '@rollcall/testkit';
import { registryOptions } from './registry.ts';

/** A registry that takes the place of Docker Hub for a nested engine, and records what is requested from it. */
export class HubMirror {
  /** `HOST:PORT`, for other containers. */
  readonly address: string;
  readonly #container: TestContainer;
  #seen = 0;

  static async start(stage: Stage): Promise<HubMirror> {
    const container = await stage.run({ image: await hostImage(stage), ...registryOptions({}) });
    await until('the mirror', async () => (await container.logs()).includes('listening on'));
    const [network] = Object.values((await container.inspect()).NetworkSettings.Networks);
    return new HubMirror(container, `${network?.IPAddress}:5000`);
  }

  private constructor(container: TestContainer, address: string) {
    this.#container = container;
    this.address = address;
  }

  /** Adds the mirror to an engine's options. The engine cannot fall back to the real Docker Hub. */
  configure({ prepare, flags }: { readonly prepare: string; readonly flags: string }) {
    return {
      prepare: `${prepare}\necho 127.0.0.1 registry-1.docker.io >> /etc/hosts`,
      flags: `${flags} --registry-mirror http://${this.address} --insecure-registry ${this.address}`,
    };
  }

  /** The repositories that were requested since the last call. */
  async takeRequests(): Promise<string[]> {
    const { stdout } = await this.#container.output();
    const added = stdout.slice(this.#seen);
    this.#seen = stdout.length;
    return [...new Set(added.match(/(?<="(?:GET|HEAD) \/v2\/)\S+(?=\/(?:manifests|blobs)\/)/g))];
  }
}
