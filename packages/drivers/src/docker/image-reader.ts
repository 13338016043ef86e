import { isReleaseName } from '@rollcall/deploy';
import { RUNTIME_SOURCE } from '@rollcall/deploy/internal';
import { type Docker, statusOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import * as v from 'valibot';
import { LocalCache } from '../images/local-cache.ts';
import { callApi } from './call-api.ts';
import type { InspectedImage } from './image-content.ts';

/** The steps from a transfer to the creation of a node look up the same two images a dozen times within this. */
const RECENT_MS = 2_000;
/** Over SSH, this many sessions are open anyway. */
const CONCURRENT_INSPECTIONS = 6;

/** For each engine, by image ID. An ID never gets other layers. */
const knownLayers = new LocalCache('image-layers', v.record(v.string(), v.array(v.string())));

/** Reads an engine's images with few requests, because the containerd store adds up an image's size for each. */
export class ImageReader {
  readonly #docker: Docker;
  /** Requests that begin together are sent once. */
  readonly #unsent = new Map<string, Promise<InspectedImage>>();
  #unsentList: Promise<Dockerode.ImageInfo[]> | undefined;
  /** By name and by ID. It has only the names that Rollcall itself moves. */
  #recent = new Map<string, { readonly image: InspectedImage; readonly at: number }>();

  constructor(docker: Docker) {
    this.#docker = docker;
  }

  async inspect(name: string): Promise<InspectedImage> {
    const [recent, at] = [this.#recent, performance.now()];
    const known = recent.get(name);
    if (known && at - known.at < RECENT_MS) return known.image;
    const reading =
      this.#unsent.get(name) ??
      callApi<InspectedImage>(this.#docker, 'GET', `/images/${name}/json`, { manifests: true });
    this.#unsent.set(name, reading);
    process.nextTick(() => this.#unsent.delete(name));
    const image = await reading;
    if (name === RUNTIME_SOURCE || isReleaseName(name))
      for (const key of [name, image.Id]) recent.set(key, { image, at });
    return image;
  }

  /** Awaits a change of the engine's images. Nothing that was requested before its end is reused. */
  async changing<T>(change: Promise<T>): Promise<T> {
    return await change.finally(() => (this.#recent = new Map()));
  }

  list(): Promise<Dockerode.ImageInfo[]> {
    process.nextTick(() => (this.#unsentList = undefined));
    this.#unsentList ??= this.#docker.listImages();
    return this.#unsentList;
  }

  /** Implements `ImageStore.imageLayers`. @param host the engine's address */
  async layers(host: string): Promise<string[][]> {
    const [images, known] = await Promise.all([this.list(), knownLayers.read(host)]);
    const queue = images.map(({ Id }) => Id);
    const layers: Record<string, string[]> = {};
    const inspectQueued = async () => {
      for (let id = queue.pop(); id; id = queue.pop()) {
        try {
          layers[id] = known?.[id] ?? (await this.#docker.getImage(id).inspect()).RootFS.Layers ?? [];
        } catch (error) {
          // An image that was just removed, or is damaged, has nothing to reuse.
          if (statusOf(error) === undefined) throw error;
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_INSPECTIONS }, inspectQueued));
    await knownLayers.write(host, layers);
    return Object.values(layers);
  }
}
