import type { Environment } from '../cluster/container.ts';
import type { FinishedImage } from '../wrap/image.ts';
import type { Recipe } from '../wrap/recipe.ts';

export interface EngineImage {
  readonly id: string;
  /** `name:tag` */
  readonly names: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** The images of an engine. The methods throw as those of `Engine` do. */
export interface ImageStore {
  /** The ID of an image; undefined where the engine does not have it. */
  imageId(name: string): Promise<string | undefined>;
  /** The variables that an image sets; none where the engine does not have it. */
  imageVariables(name: string): Promise<Environment>;
  /** The paths of an image's VOLUME instructions; none where the engine does not have it. */
  imageVolumes(name: string): Promise<string[]>;
  /** Whether containers of an image are nodes: it is one of Rollcall's, or built from one. */
  hasRuntime(image: string): Promise<boolean>;
  /** What an image sets for its containers; undefined where the engine does not have it. */
  finishedImage(name: string): Promise<FinishedImage | undefined>;
  /**
   * Gets an image from its registry.
   *
   * @param onProgress called at each sign that it is on its way
   */
  pullImage(reference: string, onProgress: () => void): Promise<void>;
  /** Gives an image one more name, which another image may have had. */
  tagImage(image: string, name: string): Promise<void>;
  /** Takes a name from an image, and removes it where that was the last one. Does nothing where it is gone. */
  removeImage(name: string): Promise<void>;
  /**
   * Builds one of Rollcall's images, and its parents where they are missing, from a folder that has the sources.
   *
   * @throws CliError also `BUILD_FAILED`
   */
  buildCarried(folder: string, image: string, onStep: (line: string) => void): Promise<void>;
  /** All images with a name. */
  images(): Promise<EngineImage[]>;
  /** Images and their names as an archive, as `docker save`. */
  saveImages(names: readonly string[]): Promise<NodeJS.ReadableStream>;
  /** Takes such an archive, compressed or not. */
  loadImages(archive: NodeJS.ReadableStream): Promise<void>;
  /** @returns the new image's ID */
  buildImage(tag: string, recipe: Recipe, labels: Readonly<Record<string, string>>): Promise<string>;
}
