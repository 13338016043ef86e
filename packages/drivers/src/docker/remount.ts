import { type Mount, mountPath } from '@rollcall/deploy';
import type Dockerode from 'dockerode';

/** The length of the ID prefix that the engine uses as a container's default host name and as an alias. */
const SHORT_ID = 12;

/** How to create a container again. The Engine API before 1.44 takes only one network at creation. */
export interface Recreation {
  readonly options: Dockerode.ContainerCreateOptions;
  readonly otherNetworks: readonly (readonly [network: string, endpoint: Dockerode.EndpointSettings])[];
}

/** A copy of a container that was never started, with existing volumes in place of its anonymous ones. */
export function withVolumes(
  container: Dockerode.ContainerInspectInfo,
  volumes: readonly Mount[],
): Recreation {
  const { Id, Name, Config, HostConfig, NetworkSettings } = container;
  const shortId = Id.slice(0, SHORT_ID);
  const isKept = (path: string) => !volumes.some((volume) => volume.path === mountPath(path));
  const Mounts = [
    ...(HostConfig.Mounts ?? []).filter(({ Target }) => isKept(Target)),
    ...volumes.map(({ source, path, isWritable }) => ({
      Type: 'volume' as const,
      Source: source,
      Target: path,
      ReadOnly: !isWritable,
    })),
  ];
  const networks = Object.entries(NetworkSettings.Networks).map(([network, endpoint]) => {
    const { IPAMConfig, Links, DriverOpts, Aliases } = endpoint as Dockerode.EndpointSettings;
    return [
      network,
      { IPAMConfig, Links, DriverOpts, Aliases: Aliases?.filter((alias) => alias !== shortId) },
    ] as const;
  });
  const isFirst = ([network]: readonly [string, unknown]) => network === HostConfig.NetworkMode;
  return {
    options: {
      ...Config,
      name: Name.replace(/^\//, ''),
      Hostname: Config.Hostname === shortId ? '' : Config.Hostname,
      HostConfig: { ...HostConfig, Mounts },
      NetworkingConfig: { EndpointsConfig: Object.fromEntries(networks.filter(isFirst)) },
    },
    otherNetworks: networks.filter((network) => !isFirst(network)),
  };
}
