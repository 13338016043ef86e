import { posix } from 'node:path';
import { KEY_DIRECTORY, SECRETS_DIRECTORY, type Spec, volumeTarget } from '@rollcall/deploy';

/**
 * The Engine API's mounts of a container.
 *
 * @param volumes as SOURCE:PATH:OPTIONS, or PATH alone for an anonymous one
 * @param writableDirectories those that the node's own processes write to
 */
export function mounts(
  volumes: readonly string[],
  { readOnly, tmpfs = {}, secrets, extras = {} }: Spec,
  writableDirectories: readonly string[],
) {
  const targets = [...volumes.map(volumeTarget), ...Object.keys(extras.mountedFiles ?? {})];
  const isFree = (path: string) => !targets.includes(path);
  const ownTmpfs = readOnly ? writableDirectories.filter(isFree) : [];
  const Tmpfs = { ...Object.fromEntries(ownTmpfs.map((path) => [path, 'mode=1777'])), ...tmpfs };
  // The key and the secrets are copied in before the start. Docker rejects that for a read-only root, and a tmpfs would
  // hide them, so they need volumes there.
  const ownVolumes = [KEY_DIRECTORY, ...(secrets ? [SECRETS_DIRECTORY] : [])]
    .filter(isFree)
    .filter((path) => readOnly || posix.dirname(path) in Tmpfs);
  const anonymous = volumes.filter((volume) => volumeTarget(volume) === volume);
  return {
    Volumes: Object.fromEntries([...anonymous, ...ownVolumes].map((path) => [path, {}])),
    // `subpathMounts` has the others.
    Binds: volumes.filter(
      (volume) => !anonymous.includes(volume) && !extras.subpaths?.[volumeTarget(volume)],
    ),
    Tmpfs,
  };
}
