/** A copy holds one version of a file or directory of the project, in a volume that is named after its content. */
import * as v from 'valibot';

/** It is a directory unless it has a `content` or a `link`. Without `uid` and `gid`, it belongs to the copy's owner. */
export interface CopyEntry {
  /** Relative to the top of the copy, which has the empty path. */
  readonly path: string;
  readonly mode: number;
  readonly uid?: number;
  readonly gid?: number;
  readonly content?: Buffer;
  readonly link?: string;
}

export interface FileOwner {
  /** USER or USER:GROUP. */
  readonly user: string;
  /** The image that defines those names. */
  readonly image: string;
}

export interface Copy {
  readonly volume: string;
  /** As the app file names it. */
  readonly source: string;
  readonly entries: readonly CopyEntry[];
  /** Undefined for root. */
  readonly owner: FileOwner | undefined;
}

/** An empty directory or file for an app's data on the engine's host. */
export interface DataPath {
  /** An absolute path, or VOLUME/PATH. */
  readonly path: string;
  readonly isFile: boolean;
  readonly mode: number;
  readonly owner: FileOwner | undefined;
}

/** Maps container paths to copies. A scheduler can distribute a small one without its volume. */
export const mountedFiles = v.record(
  v.string(),
  v.object({ volume: v.string(), source: v.string(), isReadOnly: v.boolean(), isSmall: v.boolean() }),
);

export type MountedFiles = v.InferOutput<typeof mountedFiles>;

const PREFIX = 'rollcall.files.';
const WRITABLE = '.rw';

export function copyVolume(cluster: string, digest: string, isWritable: boolean): string {
  return `${PREFIX}${cluster}.${digest.slice(0, 16)}${isWritable ? WRITABLE : ''}`;
}

export const isCopy = (volume: string) => volume.startsWith(PREFIX);
/** Whether any service can write to it. */
export const isWritableCopy = (volume: string) => volume.endsWith(WRITABLE);

type HasSpec = { readonly spec: { readonly extras?: { readonly mountedFiles?: MountedFiles } } | undefined };

/** Maps the volumes of the copies that containers or services mount to their sources. */
export function copiesOf(users: readonly HasSpec[]): Map<string, string> {
  const mounted = users.flatMap(({ spec }) => Object.values(spec?.extras?.mountedFiles ?? {}));
  return new Map(mounted.map(({ volume, source }) => [volume, source]));
}
