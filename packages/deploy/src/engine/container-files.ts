import type { EngineContainer } from '../model/engine-container.ts';

/** The paths that differ from a container's image, including their directories. `true` marks those that are new. */
export type FileChanges = ReadonlyMap<string, boolean>;

export interface FileCopy {
  /** A container's ID, or a volume, whose root is then `/`. */
  readonly from: { readonly container: string } | { readonly volume: string };
  /** A volume or a host path. */
  readonly into: string;
  /** Maps files and directories to their paths in the target, whose root is `/`. Missing ones are skipped. */
  readonly paths: ReadonlyMap<string, string>;
  /** These paths are left out, with everything below them. */
  readonly except: readonly string[];
  /** The copy of each path stops at the first file that would exceed this total. */
  readonly maxBytes?: number;
  readonly signal?: AbortSignal;
}

/** The files that containers have written outside their mounts. The methods throw as those of `Engine` do. */
export interface ContainerFiles {
  /** Empty if the container is gone; undefined if it is on a host to which there is no connection. */
  changes(id: string): Promise<FileChanges | undefined>;
  /** The total size of those files. */
  writtenBytes(id: string): Promise<number>;
  /** Undefined unless it is a regular file. The time is in ms since the epoch. */
  stat(id: string, path: string): Promise<{ readonly size: number; readonly modifiedAt: number } | undefined>;
  /** At least the first 32 bytes of a file, if it has them. */
  head(id: string, path: string): Promise<Buffer>;
  /** The directory in which the container's command starts. */
  workingDirectory(id: string): Promise<string>;
  /** Keeps owners, modes and times. @returns whether everything was within `maxBytes` */
  copy(request: FileCopy): Promise<boolean>;
  /**
   * A tar archive of some paths, with names that are relative to the container's root.
   *
   * @param downloads the paths by the file or directory whose download has them
   */
  archive(id: string, downloads: ReadonlyMap<string, readonly string[]>): AsyncIterable<Buffer>;
  /** Gives a stopped container the name of a kept one. From then on, `Engine.containers` omits it. */
  keep(id: string, name: string): Promise<void>;
  /** Makes every start of a stopped container fail. Its files stay readable. */
  preventStart(id: string): Promise<void>;
  /** The kept containers of a cluster, or of all. That includes the stopped tasks that a scheduler has kept. */
  kept(cluster?: string): Promise<EngineContainer[]>;
}
