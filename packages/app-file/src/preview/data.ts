/** Replaces every volume and every path on the server with an empty volume of the preview. */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import {
  type Cluster,
  isBelow,
  isReadOnlyVolume,
  isSystemPath,
  mountPath,
  PREVIEW_LABEL,
  serviceContainers,
  volumeSource,
} from '@rollcall/deploy';
import type { AppService } from '../file/app.ts';
import { withoutEmpty } from '../file/values.ts';
import type { DataMount, PlacedMounts } from '../mounts/place.ts';

/** These belong to no app. */
const PUBLIC_PATH = /^\/(etc\/(localtime|timezone|ssl\/certs)|usr\/share\/zoneinfo)(\/|$)/;
/** A path that only the server has is taken for a file by its name. */
const FILE_NAME = /[^/]\.(json|db|sqlite3?|rdb|log|conf|cnf|ini|ya?ml|toml|txt|pem|crt|key)$|\.env$/i;

interface Mounted {
  readonly service: string;
  readonly target: string;
  /** Undefined for an anonymous volume. */
  readonly source: string | undefined;
  readonly subpath: string | undefined;
  /** What follows the source in `docker run` syntax. */
  readonly rest: string;
}

/**
 * @returns `data`: the paths that have to exist in the volumes, as VOLUME/PATH. `omitted`: the mounts that have no
 * substitute.
 */
export function withOwnData({ app, data }: Pick<PlacedMounts, 'app' | 'data'>) {
  const originals = app.services.flatMap(mountsOf);
  const written = originals
    .flatMap(({ source, rest }) => (isPath(source) && !isReadOnlyVolume(rest) ? [mountPath(source)] : []))
    .filter((path) => !isSystemPath(path))
    .sort((a, b) => a.length - b.length);
  const pairs = originals.map((original) => ({ original, own: substitute(original, written, app.name) }));
  const mounts = pairs.flatMap(({ own }) => own ?? []);
  const names = new Set(
    mounts.flatMap(({ source }) => (source === undefined || isPath(source) ? [] : [source])),
  );
  return {
    app: {
      ...app,
      services: app.services.map((service) => withMounts(service, mounts)),
      volumes: [...names].map((name) => ({ name, isExternal: false, labels: { [PREVIEW_LABEL]: app.name } })),
    },
    data: pairs.flatMap(({ original, own }) => (own?.subpath ? [asData(own, original, data)] : [])),
    omitted: pairs.flatMap(({ original, own }) =>
      own ? [] : [`the mount ${original.source} of ${original.service}`],
    ),
  };
}

/** The paths of `withOwnData` that no container has mounted yet. */
export function missingPreviewData(data: readonly DataMount[], cluster: Cluster): DataMount[] {
  const mounted = serviceContainers(cluster)
    .flatMap(({ service = '', spec }) => (spec ? mountsOf({ service, spec }) : []))
    .map(({ source, subpath }) => `${source}/${subpath}`);
  return data.filter(({ hostPath }) => !mounted.includes(hostPath));
}

const isPath = (source: string | undefined): source is `${string}/${string}` => /[/\\]/.test(source ?? '');

function mountsOf({ service, spec }: Pick<AppService, 'service' | 'spec'>): Mounted[] {
  return Object.entries(spec.volumes ?? {}).map(([target, text]) => {
    const source = volumeSource(text);
    return {
      service,
      target,
      source,
      subpath: spec.extras?.subpaths?.[target],
      rest: text.slice(source?.length),
    };
  });
}

/** @param written the paths that services write to, parents first */
function substitute(mount: Mounted, written: readonly string[], cluster: string): Mounted | undefined {
  const { source, target, rest } = mount;
  if (source === undefined) return mount;
  if (!isPath(source)) {
    const key = source.startsWith(`${cluster}_`) ? source.slice(cluster.length + 1) : `named.${source}`;
    return { ...mount, source: `${cluster}.preview.${key}` };
  }
  const path = mountPath(source);
  if (PUBLIC_PATH.test(path)) return { ...mount, rest: `:${target}:ro` };
  const root = written.find((each) => each === path || isBelow(path, each));
  if (root === undefined) return undefined;
  return {
    ...mount,
    source: `${cluster}.preview.path.${createHash('sha256').update(root).digest('hex').slice(0, 12)}`,
    // Unlike the top of a volume, a subpath can be a file, and can belong to the service's user.
    subpath: posix.relative(posix.dirname(root), path),
    rest: `:${target}${isReadOnlyVolume(rest) ? ':ro' : ''}`,
  };
}

function withMounts(service: AppService, all: readonly Mounted[]): AppService {
  const own = all.filter((each) => each.service === service.service);
  const { volumes, extras = {}, ...spec } = service.spec;
  const { VolumeDriver, ...hostConfig } = extras.hostConfig ?? {};
  const subpaths = Object.fromEntries(
    own.flatMap(({ target, subpath }) => (subpath ? [[target, subpath]] : [])),
  );
  const texts = Object.fromEntries(own.map(({ target, source = '', rest }) => [target, source + rest]));
  return {
    ...service,
    spec: {
      ...spec,
      ...(own.length > 0 && { volumes: texts }),
      extras: withoutEmpty({ ...extras, subpaths, hostConfig, externalVolumes: undefined }),
    },
  };
}

function asData(own: Mounted, original: Mounted, declared: readonly DataMount[]): DataMount {
  const { service, target, source, subpath, rest } = own;
  const path = `${source}/${subpath}`;
  const known = declared.find(({ hostPath, mode }) => hostPath === original.source && mode !== 0);
  const isFile = known?.isFile ?? FILE_NAME.test(path);
  return {
    service,
    target,
    key: path,
    path,
    hostPath: path,
    volume: source,
    isFile,
    mode: known?.mode ?? (isFile ? 0o600 : 0o755),
    isReadOnly: isReadOnlyVolume(rest),
    mustExist: false,
  };
}
