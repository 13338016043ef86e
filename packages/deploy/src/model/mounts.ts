/** The volumes and host directories in which apps keep their data. */
import { posix } from 'node:path';
import { SCHEDULE_DIRECTORY } from '@rollcall/backend';
import { MONITOR_DIRECTORY } from '@rollcall/monitor';

/** A volume or a directory of the host, mounted in a container. */
export interface Mount {
  readonly type: 'volume' | 'bind';
  /** The name of the volume, or the path on the host. */
  readonly source: string;
  /** The path in the container. */
  readonly path: string;
  readonly isWritable: boolean;
}

/** This directory contains the gossip key. */
export const KEY_DIRECTORY = '/etc/rollcall';
export const KEY_FILE = `${KEY_DIRECTORY}/gossip.key`;
export const SECRETS_DIRECTORY = '/run/secrets';
/** Balancers store the certificates that they obtain here. */
export const CERTIFICATE_STORE = '/var/lib/rollcall';
/** Balancers read custom certificates from here. */
export const CUSTOM_CERTIFICATES = '/etc/rollcall/certificates';
/** Port holders and balancers share a volume here. */
export const HOLDER_SOCKETS = '/var/lib/rollcall-ports';
/** A gateway and its links share a volume here. */
export const GATEWAY_DIRECTORY = '/var/lib/rollcall-gateway';

/** A node whose image lacks the runtime has one volume at both of these paths. */
export const RUNTIME_MOUNTS = ['/opt/rollcall', '/opt/s6'];
export const RUNTIME_VOLUME_PREFIX = 'rollcall.runtime.';
/** The balancers record the app's history there. */
export const statsVolume = (cluster: string) => `rollcall.stats.${cluster}`;
/** There, /opt/rollcall/app is a link to this directory, which no mount of the user's covers. */
export const APP_DIRECTORY = '/.rollcall-app';
export const RUN_DIRECTORY = '/run/rollcall';
export const LOG_DIRECTORY = '/var/log/rollcall';

/** Anonymous volumes at these paths hold Rollcall's own files when the root file system is read-only. */
const RUNTIME_PATHS = [KEY_DIRECTORY, SECRETS_DIRECTORY, APP_DIRECTORY, RUN_DIRECTORY, LOG_DIRECTORY];

/** Docker and Podman name an anonymous volume with 64 random hex digits. */
export function isAnonymous({ type, source }: Mount): boolean {
  return type === 'volume' && /^[0-9a-f]{64}$/.test(source);
}

/** Whether the volume is Rollcall's own, and so is removed with the last container that has it. */
export function isRuntimeVolume(mount: Mount): boolean {
  if (
    mount.type === 'volume' &&
    [HOLDER_SOCKETS, GATEWAY_DIRECTORY, SCHEDULE_DIRECTORY, MONITOR_DIRECTORY].includes(mount.path)
  )
    return true;
  if ([RUNTIME_VOLUME_PREFIX, statsVolume('')].some((prefix) => mount.source.startsWith(prefix))) return true;
  return isAnonymous(mount) && RUNTIME_PATHS.includes(mount.path);
}

/** A path as the engine reports it for a mount: `VOLUME /data/` is mounted at `/data`. */
export function mountPath(path: string): string {
  return posix.resolve('/', path);
}

/** Whether a host path gives access to the host itself, instead of holding an app's files. */
export function isSystemPath(path: string): boolean {
  return /^\/$|^\/(proc|sys|dev|run(?!\/media\/)|var\/run)(\/|$)|\.sock$/.test(path);
}

export function isBelow(path: string, directory: string): boolean {
  return path.startsWith(`${directory}/`);
}

/** Returns the distinct volumes of the containers. */
export function distinctVolumes(containers: readonly { readonly mounts: readonly Mount[] }[]): Mount[] {
  const volumes = containers.flatMap(({ mounts }) => mounts).filter(({ type }) => type === 'volume');
  return [...new Map(volumes.map((volume) => [volume.source, volume])).values()];
}

export function isReadOnlyVolume(volume: string): boolean {
  return /:([^:/]*,)?ro(,[^:/]*)?$/.test(volume);
}

/** Returns the volume name or the host path of a volume in `docker run` syntax; undefined for an anonymous one. */
export function volumeSource(volume: string): string | undefined {
  const end = volume.lastIndexOf(`:${volumeTarget(volume)}`);
  return end < 0 ? undefined : volume.slice(0, end);
}

/** Returns the container path of a volume in `docker run` syntax. */
export function volumeTarget(volume: string): string {
  return /:(\/[^:]*)(?::[A-Za-z,]+)?$/.exec(volume)?.[1] ?? volume;
}

/** The names and host paths that a spec's volumes write to. */
export function writtenSources(volumes: Readonly<Record<string, string>> = {}): string[] {
  return Object.values(volumes).flatMap((volume) =>
    isReadOnlyVolume(volume) ? [] : (volumeSource(volume) ?? []),
  );
}

/** A writable mount of a volume or a host path. */
export function mountOf(path: string, source: string): Mount {
  return { type: source.startsWith('/') ? 'bind' : 'volume', source, path, isWritable: true };
}

export const overlaps = (one: string, other: string) =>
  one === other || isBelow(one, other) || isBelow(other, one);
