import {
  CliError,
  type DesiredContainer,
  type Environment,
  type ImageContent,
  type ImageOrigin,
  type ImageStore,
  identityLabels,
  isAuxiliary,
  keptName,
  type ListedImage,
  type LocalImage,
  mountPath,
  type Recipe,
  variablesOf,
} from '@rollcall/deploy';
import { isKept } from '@rollcall/deploy/internal';
import {
  archiveOf,
  type Docker,
  type ProgressEvent,
  progressError,
  pullImage,
  pushImage,
  statusOf,
  versionOf,
} from '@rollcall/docker';
import { createOptions } from './create-options.ts';
import { buildFrom, containerHasScandir, hasScandir } from './docker-images.ts';
import { engineError } from './engine-error.ts';
import {
  contentDigest,
  hasManifestOf,
  type InspectedContainer,
  type InspectedImage,
} from './image-content.ts';
import { findOrigin } from './image-origin.ts';
import { ImageReader } from './image-reader.ts';
import { hasRuntime } from './image-runtime.ts';
import { originalConfig } from './mounted-runtime.ts';
import { recoverImage } from './recover-image.ts';
import { shellArchitecture } from './shell-architecture.ts';

const EMPTY_IMAGE = 'rollcall/empty';
/** How older engines list a dangling image. */
const NO_NAME = '<none>';

/** The images of a Docker engine, or of one with a compatible API. */
export class DockerImageStore implements ImageStore {
  readonly host: string;
  readonly docker: Docker;
  /** The IDs of substitutes for deleted images, keyed by kept name. Concurrent creations share one recovery. */
  readonly #substitutes = new Map<string, Promise<string>>();
  /** Keyed by image ID, which is a digest of the configuration. An entry does not prove that the image still exists. */
  readonly #configs = new Map<string, InspectedImage['Config']>();
  readonly #reader: ImageReader;

  constructor(docker: Docker, host: string) {
    this.docker = docker;
    this.host = host;
    this.#reader = new ImageReader(docker);
  }

  async imageId(name: string): Promise<string | undefined> {
    return (await this.#image(name))?.Id;
  }

  async imageVariables(name: string): Promise<Environment> {
    return variablesOf((await this.#config(name)) ?? {});
  }

  async imageVolumes(name: string): Promise<string[]> {
    return Object.keys((await this.#config(name))?.Volumes ?? {}).map(mountPath);
  }

  async hasRuntime(image: string): Promise<boolean> {
    const known = this.#configs.get(image);
    if (known && !hasRuntime(known)) return false;
    const found = await this.#image(image);
    if (found === undefined) return await this.#hadRuntime(image);
    if (!hasRuntime(found.Config)) return false;
    // Unrelated images also use /init as their entrypoint.
    if (hasRuntime({ ...found.Config, Entrypoint: null })) return true;
    return await this.ask(`inspect the files of the image ${image}`, hasScandir(this.docker, found.Id));
  }

  async #hadRuntime(imageId: string): Promise<boolean> {
    const container = await this.#containerOf(imageId);
    if (!container || originalConfig(container.Config)) return false;
    return await this.ask(
      'inspect the files of a container',
      containerHasScandir(this.docker.getContainer(container.Id)),
    );
  }

  async imageContent(name: string): Promise<ImageContent | undefined> {
    const found = await this.#image(name);
    return found && { digest: contentDigest(found), architecture: found.Architecture };
  }

  async imageHistory(name: string): Promise<string[]> {
    const reading: Promise<{ CreatedBy: string }[]> = this.docker.getImage(name).history();
    const steps = await this.ask(`read the history of the image ${name}`, reading, [404]);
    return (steps ?? []).map(({ CreatedBy }) => CreatedBy);
  }

  async architecture(): Promise<string> {
    return (await this.ask('report its version', versionOf(this.docker))).Arch;
  }

  async shellArchitecture(image: string): Promise<string | undefined> {
    return await this.ask(`read /bin/sh of the image ${image}`, shellArchitecture(this.docker, image), [404]);
  }

  async runsImage(containerId: string, image: string): Promise<boolean> {
    const [container, wanted] = await Promise.all([this.#container(containerId), this.#image(image)]);
    if (!container || !wanted) return false;
    if (hasManifestOf(wanted, container)) return true;
    return (await this.imageContent(container.Image))?.digest === contentDigest(wanted);
  }

  async keepImage(cluster: string, container: DesiredContainer): Promise<void> {
    await this.referenceFor(cluster, container);
  }

  async finishedImage(name: string): Promise<LocalImage | undefined> {
    const found = await this.#image(name);
    return found && { id: found.Id, config: found.Config };
  }

  async pullImage(
    reference: string,
    onProgress: (event: ProgressEvent) => void,
    platform?: string,
  ): Promise<void> {
    await this.#follow(
      `pull ${reference}`,
      pullImage(this.docker, reference, platform ? { platform } : {}),
      onProgress,
    );
  }

  async pushImage(reference: string): Promise<void> {
    await this.#follow(`push ${reference}`, pushImage(this.docker, reference));
  }

  async imageOrigin(name: string, architecture?: string): Promise<ImageOrigin | undefined> {
    const found = await this.#image(name);
    return found && (await findOrigin(this.docker, name, found, architecture));
  }

  async isImageComplete(name: string): Promise<boolean> {
    const found = await this.#image(name);
    return found !== undefined && (found.Manifests?.some(({ Available }) => Available) ?? true);
  }

  async imageLayers(): Promise<string[][]> {
    return await this.ask('inspect its images', this.#reader.layers(this.host));
  }

  async tagImage(image: string, name: string): Promise<void> {
    await this.ask(
      `tag the image ${name}`,
      this.#reader.changing(this.docker.getImage(image).tag(splitName(name))),
    );
  }

  async removeImage(name: string): Promise<void> {
    await this.ask(
      `remove the image ${name}`,
      this.#reader.changing(this.docker.getImage(name).remove()),
      [404],
    );
  }

  async removeUnusedImage(name: string): Promise<void> {
    await this.ask(
      `remove the image ${name}`,
      this.#reader.changing(this.docker.getImage(name).remove()),
      [404, 409],
    );
  }

  async buildCarried(directory: string, image: string, onStep: (line: string) => void): Promise<void> {
    const { buildCarried, ImageError } = await import('@rollcall/images');
    const engine = { docker: this.docker, host: this.host };
    await this.#reader
      .changing(buildCarried(engine, directory, image, { progress: onStep }))
      .catch((error: unknown) => {
        if (!(error instanceof ImageError)) throw engineError(this.host, `build the image ${image}`, error);
        const [problem = '', ...output] = error.message.split('\n');
        throw new CliError('BUILD_FAILED', problem.replace(/[.:]$/, ''), { advice: output, cause: error });
      });
  }

  async images(): Promise<ListedImage[]> {
    const all = await this.ask('list its images', this.#reader.list());
    return all.map(({ Id, RepoTags, RepoDigests, Labels, Created }) => ({
      id: Id,
      names: (RepoTags ?? []).filter((name) => !name.startsWith(NO_NAME)),
      hasDigest: (RepoDigests ?? []).some((name) => !name.startsWith(NO_NAME)),
      labels: Labels ?? {},
      createdAt: new Date(Created * 1000),
    }));
  }

  async saveImages(names: readonly string[]): Promise<NodeJS.ReadableStream> {
    return await this.ask('save images', this.docker.getImages({ names }));
  }

  async loadImages(archive: NodeJS.ReadableStream): Promise<void> {
    await this.#follow('load images', this.docker.loadImage(archive));
  }

  async buildImage(tag: string, recipe: Recipe, labels: Readonly<Record<string, string>>): Promise<string> {
    return await this.ask(
      `build the image ${tag}`,
      this.#reader.changing(buildFrom(this.docker, tag, recipe, labels)),
    );
  }

  /** The reference that a new container of a cluster is created from. It keeps the image, as `keepImage` describes. */
  protected async referenceFor(cluster: string, container: DesiredContainer): Promise<string> {
    const { imageId, spec } = container;
    const kept = keptName(cluster, imageId);
    const [image, named] = await Promise.all([this.#image(imageId), this.imageId(spec.image)]);
    if (!image) {
      const substitute = this.#substitutes.get(kept) ?? this.#substitute(cluster, container);
      this.#substitutes.set(kept, substitute);
      return await substitute;
    }
    // Skip untagged images: a rebuild cannot move their tag, and removing the kept tag would delete them.
    if (image.RepoTags?.length && !image.RepoTags.includes(kept)) await this.tagImage(imageId, kept);
    // Prefer the name, because `docker ps` shows the reference that the container was created from.
    return named === imageId ? spec.image : imageId;
  }

  /** @returns the ID of an image that is kept in place of a deleted one */
  async #substitute(cluster: string, desired: DesiredContainer): Promise<string> {
    const { imageId, spec } = desired;
    const kept = keptName(cluster, imageId);
    // A container of another service would pass its own variables on to the recovered image.
    const peers = identityLabels(cluster, desired);
    const container = (await this.imageId(kept)) === undefined && (await this.#containerOf(imageId, peers));
    if (container && (await this.runsImage(container.Id, spec.image))) await this.tagImage(spec.image, kept);
    else if (container) {
      // Include every label that the existing container may have.
      const labelled = { ...desired, slot: container.Id, isPlaceholder: true as const };
      const own = createOptions(cluster, labelled, {
        image: container.Config,
        log: { Type: '' },
        writableDirectories: [],
      });
      const Config = originalConfig(container.Config) ?? container.Config;
      const recovering = recoverImage(this.docker, { ...container, Config }, own, splitName(kept));
      await this.ask(`recover the deleted image of ${container.Name.slice(1)}`, recovering);
    }
    const id = await this.imageId(kept);
    if (id !== undefined) return id;
    throw new CliError('IMAGE_ABSENT', `the image "${spec.image}" (${imageId}) was removed from the engine`, {
      advice: 'Build or pull it, then run this command again.',
    });
  }

  /** Provides an image for a container that is never started. `create` runs again if it fails with a 404. */
  protected async withAnyImage<T>(create: (image: string) => Promise<T>): Promise<T> {
    try {
      // Try the usual name first, because listing is slow on an engine with many images.
      return await create('rollcall/haproxy');
    } catch (error) {
      if (statusOf((error as Error).cause) !== 404) throw error;
      return await create(await this.#anyImage());
    }
  }

  async #anyImage(): Promise<string> {
    const images = await this.ask('list its images', this.docker.listImages());
    // The balancer's image is in use anyway, so this container does not block its removal.
    const isBalancer = (tag: string) => /(^|\/)rollcall\/haproxy:/.test(tag);
    const balancer = images.find(({ RepoTags }) => RepoTags?.some(isBalancer));
    return (balancer ?? images.at(-1))?.Id ?? (await this.#emptyImage());
  }

  /** An engine may have no image yet, because Rollcall's are only built or pulled under the lock. */
  async #emptyImage(): Promise<string> {
    const imported = this.docker.importImage(archiveOf({}), { repo: EMPTY_IMAGE, tag: 'latest' });
    await this.#follow('create an empty image', imported);
    return EMPTY_IMAGE;
  }

  /** Awaits a call that responds with a progress stream, in which the engine reports errors. */
  async #follow(
    what: string,
    call: Promise<NodeJS.ReadableStream>,
    onEvent?: (event: ProgressEvent) => void,
  ) {
    const problem = await this.ask(
      what,
      this.#reader.changing(progressError(this.docker, await this.ask(what, call), onEvent)),
    );
    if (problem !== undefined) throw engineError(this.host, what, new Error(problem));
  }

  async #image(name: string): Promise<InspectedImage | undefined> {
    const found = await this.ask(`inspect the image ${name}`, this.#reader.inspect(name), [404]);
    if (found) this.#configs.set(found.Id, found.Config);
    return found;
  }

  /** A name is always looked up, because it may have moved. */
  async #config(image: string): Promise<InspectedImage['Config'] | undefined> {
    return this.#configs.get(image) ?? (await this.#image(image))?.Config;
  }

  async #container(id: string): Promise<InspectedContainer | undefined> {
    return await this.ask('inspect a container', this.docker.getContainer(id).inspect(), [404]);
  }

  /** The newest container of an image, other than an auxiliary or a kept one, that has these labels. */
  async #containerOf(
    imageId: string,
    labels: Readonly<Record<string, string>> = {},
  ): Promise<InspectedContainer | undefined> {
    const all = await this.ask('list its containers', this.docker.listContainers({ all: true }));
    const found = all.find(
      ({ ImageID, Labels, Names }) =>
        ImageID === imageId &&
        !isKept({ name: Names[0]?.slice(1) ?? '' }) &&
        !isAuxiliary(Labels ?? {}) &&
        Object.entries(labels).every(([name, value]) => Labels?.[name] === value),
    );
    return found && (await this.#container(found.Id));
  }

  /** Awaits an API call. Returns undefined for the listed statuses, which mean "not found" or "nothing to do". */
  protected ask<T>(what: string, response: Promise<T>): Promise<T>;
  protected ask<T>(what: string, response: Promise<T>, ignored: readonly number[]): Promise<T | undefined>;
  protected async ask<T>(
    what: string,
    response: Promise<T>,
    ignored: readonly number[] = [],
  ): Promise<T | undefined> {
    try {
      return await response;
    } catch (error) {
      if (ignored.includes(JUST_REMOVED.test(String(error)) ? 404 : (statusOf(error) ?? 0))) return undefined;
      throw engineError(this.host, what, error);
    }
  }
}

/** The engine reports an image that another client is removing with status 500: https://github.com/docker/compose/issues/9763 */
const JUST_REMOVED = /unrecognized image ID|layer does not exist/;

/** A colon before the last slash belongs to a registry's port. */
function splitName(name: string): { repo: string; tag: string } {
  const [, repo = name, tag = 'latest'] = /^(.+):([^/]+)$/.exec(name) ?? [];
  return { repo, tag };
}
