/** The options and files of a node whose image lacks the runtime. See docs/internals/architecture.md. */

import { posix } from 'node:path';
import {
  type DesiredContainer,
  type ImageConfig,
  isBelow,
  scheduleMounts,
  shortId,
  variablesOf,
  volumeTarget,
} from '@rollcall/deploy';
import {
  APP_DIRECTORY,
  LOG_DIRECTORY,
  RUN_DIRECTORY,
  RUNTIME_MOUNTS,
  RUNTIME_VOLUME_PREFIX,
  SCHEDULE_DIRECTORY,
} from '@rollcall/deploy/internal';
import type { ArchiveFiles } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import { appFiles, impliedPort, nodeSettings, PORT } from '../images/node-config.ts';
import { signalForS6 } from '../images/wrap/wrap-recipe.ts';
import type { ContainerDefaults } from './container-defaults.ts';
import { containerOptions } from './container-options.ts';

/** The image's settings that the container overrides, as JSON. The engine may delete an image that is in use. */
export const ORIGINAL_LABEL = 'rollcall.original';
const STOP_SIGNAL = 'X_ROLLCALL_STOP_SIGNAL';
const EVENT_LOG = '/var/log/serf.log';
/** Every user must be able to write to these. */
const SHARED_PATHS = [RUN_DIRECTORY, LOG_DIRECTORY];
const SHARED_DIRECTORY = { type: 'directory', mode: 0o1777 } as const;

export const runtimeVolume = (source: string) => `${RUNTIME_VOLUME_PREFIX}${shortId(source)}`;

/** @param source the ID of the image that provides the runtime */
export function mountedOptions(
  cluster: string,
  given: DesiredContainer,
  defaults: ContainerDefaults,
  source: string,
) {
  const { image } = defaults;
  const { Labels, Healthcheck: ownCheck, ...settings } = nodeSettings(image);
  const container = { ...given, spec: { ...given.spec, runtime: source } };
  const options = containerOptions(cluster, container, {
    ...defaults,
    image: { ...image, ...settings, Labels },
  });
  const { Entrypoint = null, Cmd = null, Healthcheck = null, StopSignal = '', Shell } = image;
  const port = impliedPort(image);
  const variables = {
    ...(port && { [PORT]: port }),
    ...(StopSignal && { [STOP_SIGNAL]: signalForS6(StopSignal) }),
    ...variablesOf(options),
  };
  // As for an image's check, zero and an empty list mean "inherit".
  const customCheck = Object.entries(options.Healthcheck ?? {}).filter(([, value]) =>
    Array.isArray(value) ? value.length > 0 : value,
  );
  const { Binds, Tmpfs } = options.HostConfig;
  const { readOnly, volumes = {} } = given.spec;
  const inMemory = SHARED_PATHS.filter(
    (path) => readOnly && !volumes[path] && (path === RUN_DIRECTORY || path in Tmpfs),
  );
  return {
    ...settings,
    ...options,
    Env: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    Healthcheck: { ...ownCheck, ...Object.fromEntries(customCheck) },
    Labels: {
      ...options.Labels,
      [ORIGINAL_LABEL]: JSON.stringify({ Entrypoint, Cmd, Healthcheck, StopSignal, Shell }),
    },
    Volumes: { ...options.Volumes, ...(given.spec.readOnly && { [APP_DIRECTORY]: {} }) },
    HostConfig: {
      ...options.HostConfig,
      Binds: [...new Set([...Binds, ...jobMounts(cluster, given, image)])],
      Tmpfs: Object.fromEntries(Object.entries(Tmpfs).filter(([path]) => !inMemory.includes(path))),
      Mounts: [
        ...RUNTIME_MOUNTS.map((Target) => ({
          Type: 'volume',
          Source: runtimeVolume(source),
          Target,
          ReadOnly: true,
          VolumeOptions: { NoCopy: true },
        })),
        ...inMemory.map((path) => memoryVolume(path, Tmpfs[path])),
      ],
    },
  };
}

/** A plain tmpfs would take the mode of its mount point at a restart: https://github.com/opencontainers/runc/pull/3912 */
function memoryVolume(Target: string, options = '') {
  const Options = {
    type: 'tmpfs',
    device: 'tmpfs',
    o: ['mode=1777,nosuid,nodev', options || []].flat().join(),
  };
  return {
    Type: 'volume',
    Target,
    VolumeOptions: { NoCopy: true, DriverConfig: { Name: 'local', Options } },
  };
}

/** The volumes at the runtime's own directories. A new one takes its mode from the image that mounts it first. */
export function runtimeBinds(binds: readonly string[]): string[] {
  return binds.filter((bind) => [...SHARED_PATHS, SCHEDULE_DIRECTORY].includes(volumeTarget(bind)));
}

/** The runtime is read-only, so a job needs its volume even if only its image sets the schedule. */
function jobMounts(cluster: string, container: DesiredContainer, image: ImageConfig): string[] {
  const env = { ...variablesOf(image), ...container.spec.env };
  return scheduleMounts(cluster, { ...container, spec: { ...container.spec, env } });
}

/** A container's configuration with its image's command; undefined unless it mounts the runtime. */
export function originalConfig<Config extends ImageConfig>(config: Config): Config | undefined {
  const { [ORIGINAL_LABEL]: original, ...Labels } = config.Labels ?? {};
  return original === undefined ? undefined : { ...config, ...JSON.parse(original), Labels };
}

/**
 * What a container needs before its first start, relative to `directory`.
 *
 * @returns `optional`: only log shipping needs these, and /var/log may be a link that leads nowhere yet
 */
export function startFiles(
  original: ImageConfig,
  { HostConfig, Mounts }: Pick<Dockerode.ContainerInspectInfo, 'HostConfig' | 'Mounts'>,
): { directory: string; required: ArchiveFiles; optional: ArchiveFiles } {
  // With a read-only root, Docker only extracts into a volume.
  const directory = HostConfig.ReadonlyRootfs ? APP_DIRECTORY : '/';
  const foreign = Mounts.filter(({ Type, RW }) => Type === 'bind' || !RW);
  const writable = (files: ArchiveFiles) =>
    Object.fromEntries(
      Object.entries(files)
        .filter(([path]) => !foreign.some(({ Destination }) => isBelow(`${path}/`, Destination)))
        .map(([path, file]) => [posix.relative(directory, path), file] as const)
        .filter(([path]) => !path.startsWith('..')),
    );
  const app = Object.entries(appFiles(original)).map(([name, text]) => [`${APP_DIRECTORY}/${name}`, text]);
  return {
    directory,
    required: writable({ [RUN_DIRECTORY]: SHARED_DIRECTORY, ...Object.fromEntries(app) }),
    optional: writable({
      [LOG_DIRECTORY]: SHARED_DIRECTORY,
      ...(!Mounts.some(({ Destination }) => isBelow(EVENT_LOG, Destination)) && {
        [EVENT_LOG]: { type: 'symlink', linkname: `${RUN_DIRECTORY}/serf.log` },
      }),
    }),
  };
}
