import type { Environment } from '../model/container.ts';
import type { FileOwner } from '../model/copies.ts';

export interface VolumeDefinition {
  readonly name: string;
  readonly driver?: string | undefined;
  readonly driverOptions?: Environment | undefined;
  readonly labels?: Environment | undefined;
  /** A deploy that creates the volume gives it to this user. */
  readonly owner?: FileOwner | undefined;
}

/** The files at the top of a volume. */
export interface VolumeFiles {
  /** Undefined if the file is missing. */
  read(name: string): Promise<Buffer | undefined>;
  /** Writes files that only root can read, in this order. */
  write(files: ReadonlyMap<string, Buffer>): Promise<void>;
}

/** The named volumes of an engine. The methods throw as those of `Engine` do. */
export interface VolumeStore {
  exists(name: string): Promise<boolean>;
  /** @param label NAME or NAME=VALUE */
  list(label: string): Promise<Pick<VolumeDefinition, 'name' | 'labels'>[]>;
  /** Creates a volume unless it exists. */
  ensure(volume: VolumeDefinition): Promise<void>;
  /** Returns the files at the top of a volume by name; none if the volume does not exist. */
  readFiles(name: string): Promise<Map<string, string>>;
  /** Writes files that only root can read, in this order. The volume must exist. */
  writeFiles(name: string, files: ReadonlyMap<string, string>): Promise<void>;
  /**
   * Gives access to a volume, which is created if it is missing. Writers take turns, even on different machines. One
   * that takes too long loses its turn, after which its writes fail. Without this method, no logs are kept.
   */
  open?<T>(
    volume: Pick<VolumeDefinition, 'name' | 'labels'>,
    access: 'read' | 'write',
    use: (files: VolumeFiles) => Promise<T>,
  ): Promise<T>;
  /** Deletes one of Rollcall's volumes, even if an interrupted command has left it mounted. */
  discard(name: string): Promise<void>;
}
