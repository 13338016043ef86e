import { archiveOf, type Docker, progressError, pullImage, statusOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import type { DesiredContainer, Environment } from '../cluster/container.ts';
import { mountPath } from '../cluster/mounts.ts';
import { CliError } from '../errors.ts';
import { buildFrom, hasScandir } from '../wrap/docker-images.ts';
import { type FinishedImage, variablesOf } from '../wrap/image.ts';
import type { Recipe } from '../wrap/recipe.ts';
import { engineError } from './engine-error.ts';
import { hasRuntime } from './image-runtime.ts';
import type { EngineImage, ImageStore } from './image-store.ts';

const EMPTY_IMAGE = 'rollcall/empty';

/** The images of a Docker engine, or of one that speaks its API. */
export class DockerImageStore implements ImageStore {
  readonly host: string;
  protected readonly docker: Docker;

  constructor(docker: Docker, host: string) {
    this.docker = docker;
    this.host = host;
  }

  async imageId(name: string): Promise<string | undefined> {
    return (await this.#image(name))?.Id;
  }

  async imageVariables(name: string): Promise<Environment> {
    return variablesOf((await this.#image(name))?.Config ?? {});
  }

  async imageVolumes(name: string): Promise<string[]> {
    return Object.keys((await this.#image(name))?.Config.Volumes ?? {}).map(mountPath);
  }

  async hasRuntime(image: string): Promise<boolean> {
    const found = await this.#image(image);
    if (found === undefined || !hasRuntime(found.Config)) return false;
    // Others call their first process /init, too.
    if (hasRuntime({ ...found.Config, Entrypoint: null })) return true;
    return await this.ask(`look into the image ${image}`, hasScandir(this.docker, found.Id));
  }

  async finishedImage(name: string): Promise<FinishedImage | undefined> {
    const found = await this.#image(name);
    return found && { id: found.Id, config: found.Config };
  }

  async pullImage(reference: string, onProgress: () => void): Promise<void> {
    const what = `pull ${reference}`;
    const stream = await this.ask(what, pullImage(this.docker, reference));
    const problem = await this.ask(what, progressError(this.docker, stream, onProgress));
    if (problem !== undefined) throw engineError(this.host, what, new Error(problem));
  }

  async tagImage(image: string, name: string): Promise<void> {
    const [repo = name, tag = 'latest'] = name.split(':');
    await this.ask(`name the image ${name}`, this.docker.getImage(image).tag({ repo, tag }));
  }

  async removeImage(name: string): Promise<void> {
    await this.ask(`remove the image ${name}`, this.docker.getImage(name).remove(), [404]);
  }

  async buildCarried(folder: string, image: string, onStep: (line: string) => void): Promise<void> {
    const { buildCarried, ImageError } = await import('@rollcall/images');
    const engine = { docker: this.docker, host: this.host };
    await buildCarried(engine, folder, image, { progress: onStep }).catch((error: unknown) => {
      if (!(error instanceof ImageError)) throw engineError(this.host, `build the image ${image}`, error);
      const [problem = '', ...output] = error.message.split('\n');
      throw new CliError('BUILD_FAILED', problem.replace(/[.:]$/, ''), { advice: output, cause: error });
    });
  }

  async images(): Promise<EngineImage[]> {
    const all = await this.ask('list its images', this.docker.listImages());
    return all.map(({ Id, RepoTags, Labels }) => ({ id: Id, names: RepoTags ?? [], labels: Labels ?? {} }));
  }

  async saveImages(names: readonly string[]): Promise<NodeJS.ReadableStream> {
    return await this.ask('save images', this.docker.getImages({ names }));
  }

  async loadImages(archive: NodeJS.ReadableStream): Promise<void> {
    const what = 'load images';
    const stream = await this.ask(what, this.docker.loadImage(archive));
    const problem = await this.ask(what, progressError(this.docker, stream));
    if (problem !== undefined) throw engineError(this.host, what, new Error(problem));
  }

  async buildImage(tag: string, recipe: Recipe, labels: Readonly<Record<string, string>>): Promise<string> {
    return await this.ask(`build the image ${tag}`, buildFrom(this.docker, tag, recipe, labels));
  }

  /** The reference that a new container of a cluster is created from. */
  protected async referenceFor(_cluster: string, { imageId, spec }: DesiredContainer): Promise<string> {
    // Lists of containers show the name, if the image was given by it.
    return (await this.imageId(spec.image)) === imageId ? spec.image : imageId;
  }

  /** An image for a container that is never started. */
  protected async anyImage(): Promise<string> {
    const images = await this.ask('list its images', this.docker.listImages());
    // The balancer's is in use anyway, so this does not keep a build or its user from removing it.
    const isBalancer = (tag: string) => /(^|\/)rollcall\/haproxy:/.test(tag);
    const balancer = images.find(({ RepoTags }) => RepoTags?.some(isBalancer));
    return (balancer ?? images.at(-1))?.Id ?? (await this.#emptyImage());
  }

  /** For an engine without any image: Rollcall's own are only made or pulled under the lock. */
  async #emptyImage(): Promise<string> {
    const imported = this.docker.importImage(archiveOf({}), { repo: EMPTY_IMAGE, tag: 'latest' });
    await this.ask('make an empty image', progressError(this.docker, await imported));
    return EMPTY_IMAGE;
  }

  async #image(name: string): Promise<Dockerode.ImageInspectInfo | undefined> {
    return await this.ask(`inspect the image ${name}`, this.docker.getImage(name).inspect(), [404]);
  }

  /** Waits for an answer; undefined for these statuses, which say that there is nothing to do, or no such thing. */
  protected ask<T>(what: string, answer: Promise<T>): Promise<T>;
  protected ask<T>(what: string, answer: Promise<T>, nothing: readonly number[]): Promise<T | undefined>;
  protected async ask<T>(
    what: string,
    answer: Promise<T>,
    nothing: readonly number[] = [],
  ): Promise<T | undefined> {
    try {
      return await answer;
    } catch (error) {
      if (nothing.includes(statusOf(error) ?? 0)) return undefined;
      throw engineError(this.host, what, error);
    }
  }
}
