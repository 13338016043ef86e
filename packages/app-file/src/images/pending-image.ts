import type { ImageConfig } from '@rollcall/deploy';

export interface PreparedImage {
  /** The image's name on the cluster's engine. For a built image, this is its `releaseName`. */
  readonly name: string;
  /** Undefined until an image that has to be pulled is delivered. */
  readonly config: ImageConfig | undefined;
  /** If a prune has removed that name: the ID of the image that each service runs under it. */
  readonly running?: ReadonlyMap<string, string>;
}

export interface PendingImage extends PreparedImage {
  /** Absent if the cluster's engine has the image. */
  readonly transfer?: Transfer;
  /** Removes the build that this one supersedes. */
  cleanUp?(): Promise<void>;
}

export interface Transfer {
  /** A line for the plan; undefined if the image is on the cluster's engine, and only lacks its name. */
  readonly summary: string | undefined;
  /**
   * Pulls go first. A pull into the containerd store skips the layers that were shipped in another compression, and
   * leaves an incomplete image: https://github.com/moby/moby/issues/49784
   */
  readonly isPull?: boolean;
  run(): Promise<void>;
}
