/** Mounts a part of a volume: the content of a copy, or the `subpath` of a Compose file. */
import { posix } from 'node:path';
import { CliError, isCopy, isReadOnlyVolume, msg, type Spec, suggest, volumeSource } from '@rollcall/deploy';
import { type Docker, statusOf } from '@rollcall/docker';
import { engineError } from './engine-error.ts';

/** The file or directory in a copy's volume that containers mount. */
export const COPY_CONTENT = 'content';
/**
 * An engine without subpaths binds the volume's directory on the host instead. The volume is then also mounted below
 * this path, because a prune would delete it as unused.
 */
export const HELD_VOLUMES = '/.rollcall-volumes';
/** API 1.45 came with Docker 26. */
const SUBPATH_API_MINOR = 45;

/**
 * Returns the Engine API's `Mounts`. It makes no request for a spec that needs none.
 *
 * @throws CliError `VOLUME_ABSENT`
 */
export async function subpathMounts(
  docker: Docker,
  host: string,
  { volumes = {}, extras = {} }: Spec,
): Promise<object[]> {
  const parts = [
    ...Object.entries(extras.mountedFiles ?? {}).map(([Target, { volume, isReadOnly }]) => ({
      Source: volume,
      Target,
      ReadOnly: isReadOnly,
      Subpath: COPY_CONTENT,
    })),
    ...Object.entries(extras.subpaths ?? {}).flatMap(([Target, Subpath]) => {
      const volume = volumes[Target] ?? '';
      const Source = volumeSource(volume);
      return Source ? [{ Source, Target, ReadOnly: isReadOnlyVolume(volume), Subpath }] : [];
    }),
  ];
  if (parts.length === 0) return [];
  const names = [...new Set(parts.map(({ Source }) => Source))];
  const [{ ApiVersion }, ...directories] = await Promise.all([
    docker
      .version()
      .catch((error: unknown) => Promise.reject(engineError(host, 'report its version', error))),
    ...names.map((name) => volumeDirectory(docker, host, name)),
  ]);
  if (Number(ApiVersion.split('.')[1]) >= SUBPATH_API_MINOR)
    return parts.map(({ Subpath, ...mount }) => ({
      ...mount,
      Type: 'volume',
      VolumeOptions: { Subpath, NoCopy: true },
    }));
  return [
    ...names.map((Source) => ({
      Type: 'volume',
      Source,
      Target: `${HELD_VOLUMES}/${Source}`,
      ReadOnly: true,
    })),
    ...parts.map(({ Subpath, Source, ...mount }) => ({
      ...mount,
      Type: 'bind',
      Source: posix.join(String(directories[names.indexOf(Source)]), Subpath),
    })),
  ];
}

/** @throws CliError `VOLUME_ABSENT`, where a mount would create an empty volume */
export async function volumeDirectory(docker: Docker, host: string, name: string): Promise<string> {
  try {
    return (await docker.getVolume(name).inspect()).Mountpoint;
  } catch (error) {
    if (statusOf(error) !== 404) throw engineError(host, `inspect the volume ${name}`, error);
    throw new CliError('VOLUME_ABSENT', `the engine at ${host} no longer has the volume ${name}`, {
      advice: isCopy(name)
        ? msg`It held files of the release. Check out that release's commit, and run ${suggest('deploy')}.`
        : 'Restore it from a backup.',
    });
  }
}
