/** Parses the Engine API's container summaries and inspection results. */

import {
  type ContainerHealth,
  type ContainerLife,
  type ContainerState,
  type EngineContainer,
  isAnonymous,
  isBelow,
  isCopy,
  isRuntimeVolume,
  type Mount,
  mountPath,
  ONE_OFF_LABEL,
} from '@rollcall/deploy';
import type Dockerode from 'dockerode';
import { restartPolicyText } from './restart-policy.ts';
import { HELD_VOLUMES } from './subpaths.ts';

type Inspected = Dockerode.ContainerInspectInfo;

/** Docker's default for a HEALTHCHECK. */
const HEALTH_TIMEOUT_MS = 30_000;

export function asContainer(summary: Dockerode.ContainerInfo): EngineContainer {
  const ports = summary.Ports ?? [];
  return {
    id: summary.Id,
    name: (summary.Names[0] ?? summary.Id).replace(/^\//, ''),
    imageId: summary.ImageID,
    image: summary.Image,
    labels: summary.Labels ?? {},
    state: summary.State as ContainerState,
    createdAt: new Date(summary.Created * 1000),
    networks: Object.keys(summary.NetworkSettings?.Networks ?? {}),
    published: ports.flatMap(({ IP, PublicPort, Type }) =>
      PublicPort !== undefined && Type === 'tcp' ? [{ bind: IP ?? '0.0.0.0', port: PublicPort }] : [],
    ),
    mounts: mountsOf(summary).filter((mount) => !isRuntimeVolume(mount)),
  };
}

export function asLife({ Created, State, RestartCount, HostConfig }: Inspected): ContainerLife {
  return {
    state: State.Status as ContainerState,
    createdAt: new Date(Created),
    exitCode: State.ExitCode,
    outOfMemory: State.OOMKilled,
    ...(State.Error && { startError: State.Error }),
    restarts: RestartCount,
    restartPolicy: restartPolicyText(HostConfig.RestartPolicy),
    startedAt: asDate(State.StartedAt),
    endedAt: asDate(State.FinishedAt),
  };
}

/** Undefined for a container without a health check. */
export function asHealth({ Config, State }: Inspected): ContainerHealth | undefined {
  const { Healthcheck, Shell } = Config as { Healthcheck?: Dockerode.HealthConfig; Shell?: string[] };
  const [kind, ...words] = Healthcheck?.Test ?? [];
  if (kind !== 'CMD' && kind !== 'CMD-SHELL') return undefined;
  const status = State.Health?.Status;
  return {
    status: status === 'healthy' || status === 'unhealthy' ? status : 'starting',
    command: kind === 'CMD' ? words : [...(Shell ?? ['/bin/sh', '-c']), ...words],
    timeoutMs: Healthcheck?.Timeout ? Healthcheck.Timeout / 1e6 : HEALTH_TIMEOUT_MS,
  };
}

/**
 * The names of the volumes that cannot hold an app's data, and so are removed with their container: Rollcall's own,
 * and the anonymous ones that were created for a one-off container or for one that has never run.
 */
export function disposableVolumes(container: Inspected): string[] {
  const { Binds, Mounts } = container.HostConfig;
  const namedByCreator = [
    ...(Binds ?? []).map((bind) => bind.split(':')[0]),
    ...(Mounts ?? []).map(({ Source }) => Source),
  ];
  const hasRun = asDate(container.State.StartedAt) !== undefined;
  const isTemporary = !hasRun || container.Config.Labels?.[ONE_OFF_LABEL] !== undefined;
  const isUnused = (mount: Mount) =>
    isTemporary && isAnonymous(mount) && !namedByCreator.includes(mount.source);
  const disposable = mountsOf(container).filter((mount) => isRuntimeVolume(mount) || isUnused(mount));
  return [...new Set(disposable.map(({ source }) => source))];
}

/** A copy is part of the release, like the image, so it does not count as a mount. */
function mountsOf({ Mounts }: Dockerode.ContainerInfo | Inspected): Mount[] {
  const held = (Mounts ?? []).flatMap(({ Name, Destination }) =>
    isBelow(Destination, HELD_VOLUMES) ? [Name] : [],
  );
  return (Mounts ?? []).flatMap(({ Type, Name = '', Source, Destination, RW }): Mount[] => {
    if ((Type !== 'volume' && Type !== 'bind') || isBelow(Destination, HELD_VOLUMES)) return [];
    const volume = Type === 'volume' ? Name : held.find((name) => Source.includes(`/${name}/_data`));
    if (volume && isCopy(volume)) return [];
    return [
      {
        type: volume ? 'volume' : Type,
        source: volume ?? Source,
        path: mountPath(Destination),
        isWritable: RW,
      },
    ];
  });
}

/** The engine reports the year 1 for an event that has not happened yet. */
function asDate(text: string): Date | undefined {
  const date = new Date(text);
  return date.getTime() > 0 ? date : undefined;
}

/** An engine that cannot read a container's cgroup reports none of this. */
export function asUsage({
  read = '',
  cpu_stats: cpu,
  memory_stats: memory,
}: Partial<Dockerode.ContainerStats>) {
  const { usage = 0, stats } = memory ?? {};
  // These are the names in cgroup v1 and v2.
  const memoryBytes = Math.max(0, usage - (stats?.total_inactive_file ?? stats?.inactive_file ?? 0));
  const at = Date.parse(read);
  return cpu && at > 0 ? { at, cpuMs: cpu.cpu_usage.total_usage / 1e6, memoryBytes } : undefined;
}
