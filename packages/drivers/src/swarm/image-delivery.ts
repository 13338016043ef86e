import {
  all,
  CliError,
  type DesiredContainer,
  msg,
  repositoryName,
  type Session,
  shortImage,
  suggest,
} from '@rollcall/deploy';
import { type ImageHost, otherEngine } from '../images/obtain.ts';
import { replicateImage } from '../images/ship/replicate.ts';
import { hasControlPort } from './engine/control-support.ts';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import type { HostEngines } from './host-engines.ts';
import { isShippedName, type SwarmHost, shippedName } from './model.ts';
import { pullOnHosts } from './pull-job.ts';

export type NodeImage = Pick<DesiredContainer, 'spec' | 'imageId'>;

/** An image by the name that the hosts know it by. */
export interface Delivery {
  readonly name: string;
  /** Names it in messages. */
  readonly title: string;
}

/** Brings images from the manager to the other hosts, through a registry or over SSH. */
export class ImageDelivery {
  readonly #engine: SwarmEngine;
  readonly #hosts: HostEngines;
  readonly #session: Session & ImageHost;
  /** By image ID. */
  readonly #names = new Map<string, Promise<string>>();
  /** The images that this command has found on each host, as `HOST NAME`. */
  readonly #present = new Set<string>();

  constructor(engine: SwarmEngine, hosts: HostEngines, session: Session & ImageHost) {
    this.#engine = engine;
    this.#hosts = hosts;
    this.#session = session;
  }

  /**
   * Tags or pushes an image of the manager.
   *
   * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`
   */
  async publish(image: NodeImage): Promise<Delivery> {
    const naming = this.#names.get(image.imageId) ?? this.#name(image);
    this.#names.set(image.imageId, naming);
    return { name: await naming, title: `the image of ${image.spec.service ?? 'the balancers'}` };
  }

  /** @throws CliError `HOST_UNREACHABLE`, `IMAGE_ABSENT` */
  async deliver(images: readonly Delivery[], hosts: readonly SwarmHost[]): Promise<void> {
    for (const image of images) {
      const lacking = hosts.filter(({ id }) => !this.#present.has(`${id} ${image.name}`));
      if (lacking.length === 0) continue;
      if (isShippedName(image.name)) await all(lacking, (host) => this.#ship(image, host));
      else await pullOnHosts(image.name, lacking, this.#engine, this.#session);
      for (const { id } of lacking) this.#present.add(`${id} ${image.name}`);
    }
  }

  /** Whether a host is known to have an image, or can pull it. */
  isAvailable(name: string, { id }: SwarmHost): boolean {
    return !isShippedName(name) || id === this.#engine.managerId || this.#present.has(`${id} ${name}`);
  }

  /** Removes the shipped images that are no longer needed. A host that fails keeps them until the next time. */
  async prune(needed: readonly string[], hosts: readonly SwarmHost[]): Promise<void> {
    const isUnneeded = (name: string) =>
      isShippedName(name, this.#engine.api.cluster) && !needed.includes(name);
    const unneededOn = async (engine: Pick<SwarmEngine, 'images'>) =>
      (await engine.images()).flatMap(({ names }) => names.filter(isUnneeded));
    // The manager has every image that was shipped, so this saves the connections if there is nothing to do.
    if ((await unneededOn(this.#engine)).length === 0) return;
    await this.#hosts.cleanUp(hosts, this.#session.progress, async (engine) => {
      // Swarm keeps the containers of the last tasks, and those keep their images.
      const finished = (await engine.containers()).filter(
        ({ state, image = '' }) => state === 'exited' && isUnneeded(image),
      );
      await all(finished, ({ id }) => engine.remove(id));
      for (const name of await unneededOn(engine)) await engine.removeUnusedImage(name);
    });
  }

  async #name({ imageId, spec }: NodeImage): Promise<string> {
    const engine = this.#engine;
    const [content, { registry }] = await Promise.all([engine.imageContent(imageId), engine.settings()]);
    const title = shortImage(spec.image);
    if (!content) {
      throw new CliError('IMAGE_ABSENT', `the image "${title}" was removed from the manager`, {
        advice: msg`Run ${suggest('upgrade')}.`,
      });
    }
    if (!(await hasControlPort(engine, imageId))) {
      throw new CliError(
        'IMAGE_UNFIT',
        `the Rollcall runtime of the image "${title}" is too old for a Swarm`,
        {
          advice:
            "Replace Rollcall's images on the manager with current ones, and rebuild those that are based on them.",
        },
      );
    }
    const name = registry
      ? `${registry}:${content.digest.slice(0, 12)}`
      : shippedName(engine.api.cluster, content.digest);
    await engine.tagImage(imageId, name);
    return registry ? await this.#push(name) : name;
  }

  /** @returns the reference by digest, which cannot change between two hosts' pulls */
  async #push(name: string): Promise<string> {
    const engine = this.#engine;
    this.#session.progress.waiting(`the push of ${name}`);
    try {
      await engine.pushImage(name).catch((error: unknown) => {
        if (!(error instanceof CliError && error.code === 'ENGINE_FAILED')) throw error;
        const advice =
          'Check that the manager can reach the registry, and run `docker login` on this machine.';
        throw new CliError(error.code, error.message, { advice, cause: error });
      });
      const { RepoDigests } = await engine.api.call<{ RepoDigests: string[] | null }>(
        `inspect ${name}`,
        `GET /images/${name}/json`,
      );
      this.#session.progress.note(`pushed ${name}`);
      const reference = RepoDigests?.find((each) => repositoryName(each) === repositoryName(name));
      if (reference) return reference;
      throw new CliError('IMAGE_ABSENT', `the manager reports no digest for "${name}" after the push`, {
        advice: 'Check the registry, or remove x-rollcall.swarm.registry to send the images over SSH.',
      });
    } finally {
      await engine.removeUnusedImage(name);
    }
  }

  async #ship({ name, title }: Delivery, host: SwarmHost): Promise<void> {
    const to = await this.#hosts.of(host, `to send it ${title}`);
    if ((await to.imageId(name)) !== undefined) return;
    // The tag is a digest, and apps mostly have the same balancer image.
    const tag = name.slice(name.lastIndexOf(':'));
    const twin = (await to.images()).find(({ names }) =>
      names.some((each) => isShippedName(each) && each.endsWith(tag)),
    );
    if (twin) return await to.tagImage(twin.id, name);
    const manager = this.#engine;
    const local = await otherEngine(manager, this.#session);
    await replicateImage({ manager, local, to, name, title, target: host.name }, this.#session).catch(
      (error: unknown) => {
        // A worker that fails must not look like the loss of the manager, after which nothing is rolled back.
        if (!(error instanceof CliError && error.code === 'ENGINE_ABSENT')) throw error;
        const problem = `the host ${host.name} lacks ${title}, because ${error.message}`;
        throw new CliError('HOST_UNREACHABLE', problem, { advice: error.adviceText, cause: error });
      },
    );
  }
}
