/**
 * A start that fails while it joins an overlay network leaves the container with that attempt's address as a static one
 * (`connectToNetwork` in moby). Once a task has the address, every later start times out.
 */
import { serviceEndpoints, specInLabels } from '@rollcall/deploy';
import type Dockerode from 'dockerode';

/** Returns the endpoints of a stopped container that have an address which its spec does not request, without it. */
export function unstuckEndpoints(
  { State, Config, NetworkSettings }: Dockerode.ContainerInspectInfo,
  cluster: string,
): [network: string, endpoint: Dockerode.EndpointSettings][] {
  const spec = specInLabels(Config.Labels ?? {});
  if (!spec || State.Running) return [];
  const declared = serviceEndpoints(spec, cluster);
  const isDynamic = (name: string) => {
    const wanted = declared.find(({ network }) => network === name);
    // A network that the user has connected may have an address of their choice.
    return wanted ? !wanted.ipv4 && !wanted.ipv6 : name === cluster;
  };
  return Object.entries<Dockerode.EndpointSettings>(NetworkSettings.Networks)
    .filter(([name, { IPAMConfig }]) => IPAMConfig?.IPv4Address && isDynamic(name))
    .map(([name, found]) => [name, { ...found, IPAMConfig: {}, NetworkID: '' }]);
}
