import type { Copy, DataPath, FileOwner } from '../model/copies.ts';

/** The files on an engine's host that containers mount. The methods throw as those of `Engine` do. */
export interface HostFiles {
  exists(path: string): Promise<boolean>;
  /** Whether a volume or a host path, which must exist, contains a file that is not empty. */
  hasData(source: string): Promise<boolean>;
  /** Leaves an existing path as it is. */
  create(data: DataPath): Promise<void>;
  /** Changes the owner of a volume's top directory. */
  setOwner?(volume: string, owner: FileOwner): Promise<void>;
  /** Uploads a copy, unless its volume is complete. */
  upload(cluster: string, copy: Copy): Promise<void>;
  /** The volumes of a cluster's copies. */
  copies(cluster: string): Promise<string[]>;
  /** The path of a file that a container has added to a copy or changed in it. It is empty if the copy is that file. */
  writtenFile(volume: string, ignored: RegExp): Promise<string | undefined>;
}
