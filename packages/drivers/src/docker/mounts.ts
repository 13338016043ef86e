import { posix } from 'node:path';
import { KEY_DIRECTORY, mountPath, SECRETS_DIRECTORY, type Spec, volumeTarget } from '@rollcall/deploy';
import type { ContainerDefaults } from './container-defaults.ts';

/**
 * The Engine API's mounts of a container.
 *
 * @param volumes as SOURCE:PATH:OPTIONS, or PATH alone for an anonymous one
 */
export function mounts(
  volumes: readonly string[],
  { readOnly, tmpfs = {}, secrets, extras = {}, hasBackupTools }: Spec,
  { image, writableDirectories }: Pick<ContainerDefaults, 'image' | 'writableDirectories'>,
) {
  const targets = [...volumes.map(volumeTarget), ...Object.keys(extras.mountedFiles ?? {})];
  const isFree = (path: string) => !targets.includes(path);
  // A database's VOLUME would give each of its backup containers an empty volume that looks like data.
  const unused =
    hasBackupTools && !extras.hostConfig?.['VolumesFrom'] ? Object.keys(image.Volumes ?? {}) : [];
  const ownTmpfs = [...(readOnly ? writableDirectories : []), ...unused.map(mountPath)].filter(isFree);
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
