import type { ProgressEvent } from '@rollcall/docker';
import type { DesiredContainer, Environment } from '../model/container.ts';
import type { LocalImage } from '../model/image-config.ts';

export interface EngineImage {
  readonly id: string;
  /** `name:tag`; none for a dangling image. */
  readonly names: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

export interface ListedImage extends EngineImage {
  readonly createdAt: Date;
  /** Whether it can be referenced as `name@sha256:…`, as after a pull by digest. */
  readonly hasDigest?: boolean;
}

/** Identifies an image by its content instead of its ID. */
export interface ImageContent {
  /** A digest of the layers and the configuration. It survives a fully cached rebuild. */
  readonly digest: string;
  /** The architecture in Docker's spelling, such as `amd64` or `arm64`. */
  readonly architecture: string;
}

/**
 * A `local` image was built or loaded, and is not in its registry. The origin is `unknown` if a required
 * registry lookup fails.
 */
export type ImageOrigin = 'registry' | 'local' | 'unknown';

/** The images of an engine. The methods throw as those of `Engine` do. */
export interface ImageStore {
  /** Returns an image's ID; undefined if the image is missing. */
  imageId(name: string): Promise<string | undefined>;
  /** Returns an image's environment variables; empty if the image is missing. */
  imageVariables(name: string): Promise<Environment>;
  /** Returns the paths of an image's VOLUME instructions; empty if the image is missing. */
  imageVolumes(name: string): Promise<string[]>;
  /**
   * Whether an image contains the Rollcall runtime, so that its containers are nodes.
   *
   * @param image a name or an ID, also that of a deleted image which still has containers
   */
  hasRuntime(image: string): Promise<boolean>;
  /** Returns undefined if the image is missing. */
  imageContent(name: string): Promise<ImageContent | undefined>;
  /** Returns the instructions that built an image, newest first; empty if the image is missing. */
  imageHistory(name: string): Promise<string[]>;
  /** Returns the engine's architecture, spelled as in `ImageContent`. */
  architecture(): Promise<string>;
  /** The architecture of an image's /bin/sh; undefined unless that is an amd64 or arm64 program. */
  shellArchitecture(image: string): Promise<string | undefined>;
  /** Whether a container was created from an image with the same content as this one. */
  runsImage(containerId: string, image: string): Promise<boolean>;
  /**
   * Makes sure that such a container can be created later, even if its image's tag is rebuilt. An image that the engine
   * has already deleted is recovered from one of its containers.
   *
   * @throws CliError also `IMAGE_ABSENT`
   */
  keepImage(cluster: string, container: DesiredContainer): Promise<void>;
  /** Returns an image's ID and configuration; undefined if the image is missing. */
  finishedImage(name: string): Promise<LocalImage | undefined>;
  /**
   * Pulls an image from its registry.
   *
   * @param onProgress called for each progress event
   * @param platform such as `linux/amd64`; the default is the engine's
   */
  pullImage(reference: string, onProgress: (event: ProgressEvent) => void, platform?: string): Promise<void>;
  /** Pushes one tag to its registry. */
  pushImage(reference: string): Promise<void>;
  /**
   * This may contact the image's registry. Undefined if the engine does not have the image.
   *
   * @param architecture the one that the image is needed for
   */
  imageOrigin(name: string, architecture?: string): Promise<ImageOrigin | undefined>;
  /** Whether the engine has the files of all of an image's layers. The containerd store accepts an image without them. */
  isImageComplete(name: string): Promise<boolean>;
  /** The digests of the uncompressed layers of each image, the base layer first. */
  imageLayers(): Promise<string[][]>;
  /** Tags an image. The tag may move from another image. */
  tagImage(image: string, name: string): Promise<void>;
  /** Removes a tag, and the image with its last tag. It is idempotent. */
  removeImage(name: string): Promise<void>;
  /** Like `removeImage`, but does nothing if a container or another image needs the image. */
  removeUnusedImage(name: string): Promise<void>;
  /**
   * Builds one of Rollcall's images and its missing parents from a directory with the sources.
   *
   * @throws CliError also `BUILD_FAILED`
   */
  buildCarried(directory: string, image: string, onStep: (line: string) => void): Promise<void>;
  /** Lists all images except intermediate ones. */
  images(): Promise<ListedImage[]>;
  /** Exports images with their tags, like `docker save`. */
  saveImages(names: readonly string[]): Promise<NodeJS.ReadableStream>;
  /** Imports an archive from `saveImages`, compressed or not. */
  loadImages(archive: NodeJS.ReadableStream): Promise<void>;
  /** @returns the new image's ID */
  buildImage(tag: string, recipe: Recipe, labels: Readonly<Record<string, string>>): Promise<string>;
}

/** The build context of a wrapped image. */
export interface Recipe {
  /** The ID of the original image, which the Dockerfile calls `ORIGINAL_TAG`. */
  readonly finishedId: string;
  readonly dockerfile: string;
  /** The other files of the build context, by path. */
  readonly files: ReadonlyMap<string, string>;
}
