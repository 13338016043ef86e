import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { archiveOf, statusOf } from '@rollcall/docker';
import {
  buildImage,
  type Container,
  type Docker,
  type Engine,
  type Image,
  type Network,
} from '@rollcall/engine';
import { ignoreStatus, TestContainer } from './container.ts';
import { makeDirectory } from './directories.ts';
import { engineForTests } from './engine.ts';
import { OWNER_LABEL, STAGE_LABEL } from './labels.ts';
import { removeLeftovers, withImageLock } from './leftovers.ts';
import { type ContainerOptions, createOptions } from './options.ts';
import { ownerOf } from './owner.ts';
import { until } from './until.ts';

/**
 * Makes containers, networks, images and directories for a test file, and removes them all.
 *
 * Open one in `beforeAll`, close it in `afterAll`, which also runs after a failed test. The next stage that opens
 * removes what a killed test run has left.
 */
export class Stage {
  /** NAME and eight random hex digits: unique on the engine. */
  readonly id: string;
  readonly docker: Docker;
  readonly #engine: Engine;
  readonly #containers: Container[] = [];
  readonly #networks: Network[] = [];
  readonly #images: Image[] = [];
  readonly #volumes: string[] = [];
  readonly #directories: string[] = [];

  /** @param name what is tested, in characters that are allowed in a container's name */
  static async open(name: string): Promise<Stage> {
    const engine = await engineForTests();
    await removeLeftovers(engine.docker);
    return new Stage(engine, `${name}-${randomBytes(4).toString('hex')}`);
  }

  private constructor(engine: Engine, id: string) {
    this.#engine = engine;
    this.docker = engine.docker;
    this.id = id;
  }

  /** Apply these labels to any resource that a test creates directly on the engine. */
  get labels(): Record<string, string> {
    return { [STAGE_LABEL]: this.id, [OWNER_LABEL]: ownerOf(process.pid) };
  }

  /** Creates a container with its files, but does not start it. */
  async create(options: ContainerOptions): Promise<TestContainer> {
    const container = await this.docker.createContainer(createOptions(options, this.labels));
    this.#containers.push(container);
    if (options.files) await container.putArchive(archiveOf(options.files), { path: '/' });
    return new TestContainer(container);
  }

  async run(options: ContainerOptions): Promise<TestContainer> {
    const container = await this.create(options);
    await container.start();
    return container;
  }

  /** Creates a bridge network. @returns its name, which is unique on the engine */
  async network(name = 'net'): Promise<string> {
    const Name = `${this.id}-${name}`;
    this.#networks.push(await this.docker.createNetwork({ Name, CheckDuplicate: true, Labels: this.labels }));
    return Name;
  }

  /** Builds an image from a Dockerfile without COPY from the context. @returns its reference */
  async image(name: string, dockerfile: string): Promise<string> {
    const reference = `${this.id}-${name}`;
    this.ownImage(reference);
    await buildImage(this.#engine, {
      context: new Map([['Dockerfile', { content: dockerfile }]]),
      dockerfile: 'Dockerfile',
      tags: [reference],
      labels: this.labels,
      onLine: () => {},
    });
    return reference;
  }

  /** An image with Node and a shell, and nothing else of Rollcall. @returns its reference */
  async nodeImage(): Promise<string> {
    const dockerfile = [
      'FROM rollcall/os',
      'COPY --from=rollcall/runtime /opt/rollcall/bin/node /usr/bin/',
      // This Node binary expects its loader and libraries at this path.
      'COPY --from=rollcall/runtime /opt/rollcall/lib/ /opt/rollcall/lib/',
    ];
    return await this.image('node', dockerfile.join('\n'));
  }

  /** Registers an image for removal when the stage closes. Build the image with `labels`. */
  ownImage(reference: string): void {
    this.#images.push(this.docker.getImage(reference));
  }

  /** Makes an empty directory on this machine. @returns its absolute path */
  async directory(): Promise<string> {
    const directory = await makeDirectory();
    this.#directories.push(directory);
    return directory;
  }

  /** Creates a tmpfs volume, which keeps its files for as long as a running container mounts it. @returns its name */
  async memoryVolume(name: string, mountOptions = ''): Promise<string> {
    const Name = `${this.id}-${name}`;
    const DriverOpts = { type: 'tmpfs', device: 'tmpfs', o: mountOptions };
    await this.docker.createVolume({ Name, DriverOpts, Labels: this.labels });
    this.#volumes.push(Name);
    return Name;
  }

  /** Removes everything. The stage can be used again after it. */
  async close(): Promise<void> {
    await Promise.all(
      this.#containers
        .splice(0)
        .map((container) => untilGone(() => container.remove({ force: true, v: true }))),
    );
    await Promise.all(this.#networks.splice(0).map((network) => untilGone(() => removeNetwork(network))));
    for (const name of this.#volumes.splice(0)) await untilGone(() => this.docker.getVolume(name).remove());
    for (const image of this.#images.splice(0))
      await untilGone(() => withImageLock(() => image.remove({ force: true })));
    await Promise.all(
      this.#directories.splice(0).map((directory) => rm(directory, { recursive: true, force: true })),
    );
  }
}

/**
 * When containers are removed at the same time, Docker can lose count of a network's endpoints, and then
 * rejects the removal of the empty network until it restarts: https://github.com/moby/moby/issues/42119
 */
async function removeNetwork(network: Network): Promise<void> {
  await network.remove().catch(async (error: unknown) => {
    if (statusOf(error) !== 403 || Object.keys((await network.inspect()).Containers ?? {}).length > 0)
      throw error;
  });
}

/**
 * Retries a removal until it succeeds. A busy engine fails to remove a container that does not exit within 10
 * s, or a network that contains one.
 */
async function untilGone(remove: () => Promise<unknown>): Promise<void> {
  await until("the engine to remove the test's resources", async () => {
    await remove().catch(ignoreStatus(404));
    return true;
  });
}
