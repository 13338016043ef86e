/** Keeps a service from starting on an empty directory while its data is elsewhere on the server. */
import { basename, posix } from 'node:path';
import {
  CliError,
  type Cluster,
  type DataPath,
  type FileOwner,
  parseComposeOrigin,
  plannedMounts,
  type Risk,
  riskyChanges,
  serviceContainers,
} from '@rollcall/deploy';
import { EXTENSION } from '../file/extension.ts';
import { serverHome } from '../file/mount-keys.ts';
import type { DataMount, PlacedMounts } from './place.ts';

const USUAL_PARENTS = ['/srv', '/opt', '/opt/stacks', '/var/www', '/root'];

export interface FoundData {
  /** The mounts whose path the deploy has to create. */
  readonly missing: readonly DataMount[];
  readonly risks: readonly Risk[];
}

/**
 * It makes no request for data that a service already mounts. Call it before images are delivered.
 *
 * @param projectDirectory on this machine
 * @param restored the volumes and host paths that are filled from backups
 * @throws CliError `DATA_ELSEWHERE`, `VOLUME_ABSENT`
 */
export async function findData(
  { app, data }: Pick<PlacedMounts, 'app' | 'data'>,
  projectDirectory: string,
  cluster: Cluster,
  restored: readonly string[] = [],
): Promise<FoundData> {
  const { engine } = cluster;
  const own = serviceContainers(cluster);
  const mounted = own
    .flatMap(({ spec }) => (spec ? plannedMounts(spec, []) : []))
    .map(({ source }) => source);
  const missing: DataMount[] = [];
  const risks: string[] = [];
  for (const mount of data.filter(({ volume, hostPath }) => !mounted.includes(volume ?? hostPath))) {
    const { service, hostPath, volume } = mount;
    // An existing volume keeps its device.
    if (volume && (await engine.volumes.exists(volume))) continue;
    // Without a `directory`, a local engine mounts what Compose would.
    const isMoved = hostPath !== mount.path || !engine.isLocal;
    const used = isMoved ? composePaths(mount, cluster) : [];
    if (await engine.hostFiles.exists(hostPath)) {
      if (!used.includes(hostPath))
        risks.push(
          ...used.map((path) => `${service} uses ${hostPath}, but Compose keeps its data in ${path}`),
        );
      continue;
    }
    if (mount.mustExist) {
      throw new CliError(
        'VOLUME_ABSENT',
        `${service} mounts ${hostPath}, which does not exist at ${engine.host}`,
        {
          advice: 'Create it there, or remove `create_host_path: false`.',
        },
      );
    }
    missing.push(mount);
    if (!isMoved) continue;
    const before = own.filter((each) => each.service === service).flatMap((each) => bindsAt(mount, each));
    const candidates = [...new Set([...before, ...used, ...usualPaths(mount, projectDirectory, cluster)])];
    const exist = await Promise.all(candidates.map((path) => engine.hostFiles.exists(path)));
    const found = candidates[exist.indexOf(true)];
    if (found) throw elsewhere(mount, found);
    if (restored.includes(volume ?? hostPath)) continue;
    // After `docker compose down`, the image is the only trace.
    const image =
      app.services.find((each) => each.service === service)?.source.image ?? `${app.name}-${service}`;
    if (own.length === 0 && !engine.isLocal && (await engine.imageId(image))) {
      risks.push(
        `${service} starts with an empty ${hostPath}, but the server already has ${image}. If it has run there, set ${EXTENSION}.directory first`,
      );
    }
  }
  return { missing, risks: riskyChanges(risks) };
}

/** A parent comes before its children, which would create it for root. */
export function dataPaths(
  missing: readonly DataMount[],
  ownerOf: (service: string) => FileOwner | undefined,
): DataPath[] {
  const paths = [...new Map(missing.map((mount) => [mount.hostPath, mount]))].sort(
    ([a], [b]) => a.length - b.length,
  );
  return paths.map(([path, { isFile, mode }]) => {
    const writers = missing.filter(({ hostPath, isReadOnly }) => hostPath === path && !isReadOnly);
    return { path, isFile, mode, owner: writers.map(({ service }) => ownerOf(service)).find(Boolean) };
  });
}

function bindsAt({ target }: DataMount, { mounts }: Pick<Cluster['all'][number], 'mounts'>): string[] {
  return mounts
    .filter(({ type, path }) => type === 'bind' && `${target}/`.startsWith(`${path}/`))
    .map(({ source, path }) => source + target.slice(path.length));
}

/** The project may have another name on the server, because Compose names it after its directory. */
function composePaths(mount: DataMount, { all, name }: Cluster): string[] {
  return all.flatMap((container) => {
    const { project, service, directory = '/' } = parseComposeOrigin(container.labels) ?? {};
    if (service !== mount.service) return [];
    return bindsAt(mount, container).filter(
      (path) => project === name || path === posix.resolve(directory, mount.key),
    );
  });
}

/** With a remote DOCKER_HOST, Compose creates this machine's path on the server. */
function usualPaths({ key, path }: DataMount, projectDirectory: string, { name, engine }: Cluster): string[] {
  const parents = key.startsWith('./') ? [...USUAL_PARENTS, serverHome(engine.host) ?? []].flat() : [];
  const paths = parents.flatMap((parent) =>
    [name, basename(projectDirectory)].map((each) => posix.join(parent, each, key)),
  );
  return posix.isAbsolute(path) && !engine.isLocal ? [...paths, path] : paths;
}

function elsewhere({ service, key, hostPath, isFile }: DataMount, found: string): CliError {
  const suffix = key.slice(1);
  const setting =
    key.startsWith('./') && [found, hostPath].every((path) => path.endsWith(suffix))
      ? `\`directory: ${found.slice(0, -suffix.length) || '/'}\` under ${EXTENSION}`
      : `\`${key}: ${found}\` under ${EXTENSION}.mounts`;
  return new CliError(
    'DATA_ELSEWHERE',
    `${service} would start with an empty ${hostPath}, but the server has ${found}`,
    {
      advice: [
        `Nothing was changed. If that is this app's data, set ${setting}.`,
        `To start without it, run \`${isFile ? 'touch' : 'mkdir -p'} ${hostPath}\` on the server.`,
      ],
    },
  );
}
