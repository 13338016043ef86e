/** The changes after which a service no longer finds its data, or is no longer alone with it. */

import type { FoundContainer, Spec } from '../../model/container.ts';
import { DATA_STORE, DATABASE_TARGET } from '../../model/data-stores.ts';
import { repositoryName } from '../../model/image-name.ts';
import {
  isAnonymous,
  isBelow,
  isReadOnlyVolume,
  type Mount,
  mountPath,
  volumeSource,
} from '../../model/mounts.ts';

/** A mount that a service will have. An anonymous volume has no source yet. */
export interface PlannedMount extends Pick<Mount, 'path' | 'isWritable'> {
  readonly source: string | undefined;
}

/** The mounts that containers write to. Host paths are as configured, because Docker Desktop reports translated ones. */
export function writtenMounts(containers: readonly Pick<FoundContainer, 'mounts' | 'spec'>[]): Mount[] {
  const all = containers.flatMap(({ mounts, spec }) =>
    mounts
      .filter(({ isWritable }) => isWritable)
      .map((mount) => ({ ...mount, source: sourceOf(spec?.volumes?.[mount.path]) ?? mount.source })),
  );
  return [...new Map(all.map((mount) => [`${mount.source}:${mount.path}`, mount])).values()];
}

/** @param imageVolumes the paths of the image's VOLUME instructions */
export function plannedMounts(
  { volumes, tmpfs, extras }: Spec,
  imageVolumes: readonly string[],
): PlannedMount[] {
  const declared = imageVolumes
    .map(mountPath)
    .filter((path) => !(path in { ...tmpfs, ...extras?.mountedFiles }));
  return Object.entries({ ...Object.fromEntries(declared.map((path) => [path, path])), ...volumes }).map(
    ([path, volume]) => ({ path, source: sourceOf(volume), isWritable: !isReadOnlyVolume(volume) }),
  );
}

function sourceOf(volume: string | undefined): string | undefined {
  const source = volume && volumeSource(volume);
  return source?.startsWith('/') ? mountPath(source) : source;
}

export interface DataChange {
  readonly service: string;
  readonly before: readonly Mount[];
  readonly after: readonly PlannedMount[];
  /** Whether the new containers take over the anonymous volumes of the old ones. */
  readonly inherits: boolean;
  /** The named volumes that do not exist yet. */
  readonly empty: readonly string[];
}

/** Describes each place where the service will not find the data that it has now. */
export function hiddenData({ service, before, after, inherits, empty }: DataChange): string[] {
  const nameOf = ({ source }: PlannedMount) =>
    source === undefined
      ? 'an empty anonymous volume'
      : `${empty.includes(source) ? 'the empty ' : ''}${source}`;
  const added = after.filter(
    ({ path, isWritable }) => isWritable && !before.some((old) => old.path === path),
  );
  return before.flatMap((old) => {
    const name = mountName(old);
    const next = after.find(({ path }) => path === old.path);
    const isInherited = next && next.source === undefined && inherits && isAnonymous(old);
    if (isInherited || next?.source === old.source) {
      // PostgreSQL 18 moved its VOLUME one level up, and its data with it.
      const covering = added.filter(
        ({ path, source }) => isBelow(path, old.path) || (source === undefined && isBelow(old.path, path)),
      );
      return covering.map(
        (each) =>
          `${service} gets ${nameOf(each)} at ${each.path}, and may not find its data in ${name} at ${old.path}`,
      );
    }
    if (next) return [`${service} leaves ${name}, and starts with ${nameOf(next)} at ${old.path}`];
    const moved = after.find(({ source }) => source === old.source);
    if (!moved) return [`${service} leaves ${name} at ${old.path}`];
    return [`${service} mounts ${name} at ${moved.path} instead of ${old.path}, and may not find its data`];
  });
}

export function mountName(mount: Mount): string {
  if (mount.type === 'bind') return `the host path ${mount.source}`;
  return `the ${isAnonymous(mount) ? 'anonymous ' : ''}volume ${mount.source}`;
}

/** Some images choose their program by such a variable. */
const ROLE_VARIABLE = /(^|_)(ROLE|MODE|SERVICE|WORKERS?)(_|$)/;
const SHARED_FILES = /\/(media|uploads?|logs?|static|assets|public|www|attachments)(files)?(\/|$)/;

/** A service that may be a database. */
export interface Writer extends Pick<DataChange, 'service' | 'before' | 'after'> {
  readonly image: string;
  readonly spec?: Pick<Spec, 'env' | 'command' | 'entrypoint'>;
  readonly count: number;
  readonly countBefore: number;
}

/**
 * Describes each volume that gains a second writer from the same image, as after a database was scaled or its definition
 * was copied. Different programs share a volume on purpose, such as an app's server and its worker.
 */
export function sharedData(writers: readonly Writer[]): string[] {
  const volumes = new Map<string, { source: string; users: Writer[] }>();
  for (const writer of writers) {
    for (const { source, path, isWritable } of writer.after) {
      if (source === undefined || !isWritable) continue;
      const isDatabase = DATA_STORE.test(writer.image) || DATABASE_TARGET.test(path);
      if (!isDatabase && SHARED_FILES.test(path)) continue;
      const { command, entrypoint, env = {} } = (isDatabase ? undefined : writer.spec) ?? {};
      const role = Object.entries(env).filter(([name]) => ROLE_VARIABLE.test(name));
      const key = JSON.stringify([
        source,
        path,
        repositoryName(writer.image),
        command,
        entrypoint,
        role.sort(),
      ]);
      volumes.set(key, { source, users: [...(volumes.get(key)?.users ?? []), writer] });
    }
  }
  return [...volumes.values()].flatMap(({ source, users }) => {
    const total = users.reduce((sum, { count }) => sum + count, 0);
    const grows = users.some(
      ({ before, count, countBefore }) => count > countBefore || !before.some((old) => old.source === source),
    );
    const containers = `${total} containers of ${users.map(({ service }) => service).join(' and ')}`;
    return total > 1 && grows ? [`${containers} write to ${source} together, which corrupts a database`] : [];
  });
}
