/** The Engine API's form of networks and of a container's connections to them. */
import type { Endpoint, EngineNetwork, NetworkDefinition } from '@rollcall/deploy';
import type Dockerode from 'dockerode';

export function endpointOptions(endpoint: Omit<Endpoint, 'network'>) {
  const { aliases, links, ipv4, ipv6, linkLocal, mac, options, gatewayPriority } = endpoint;
  const addresses = {
    ...(ipv4 && { IPv4Address: ipv4 }),
    ...(ipv6 && { IPv6Address: ipv6 }),
    ...(linkLocal && { LinkLocalIPs: linkLocal }),
  };
  return {
    ...(aliases && { Aliases: aliases }),
    ...(links && { Links: [...links] }),
    ...(Object.keys(addresses).length > 0 && { IPAMConfig: addresses }),
    ...(mac && { MacAddress: mac }),
    ...(options && { DriverOpts: options }),
    ...(gatewayPriority && { GwPriority: gatewayPriority }),
  };
}

export function networkOptions(definition: NetworkDefinition) {
  const { driver, options, isInternal, hasIpv6, lacksIpv4, ipamDriver, ipamOptions, pools } = definition;
  const Config = (pools ?? []).map(({ subnet, range, gateway, reserved }) => ({
    Subnet: subnet,
    IPRange: range,
    Gateway: gateway,
    AuxiliaryAddresses: reserved,
  }));
  return {
    Driver: driver,
    Options: options,
    Internal: isInternal,
    EnableIPv6: hasIpv6,
    ...(lacksIpv4 && { EnableIPv4: false }),
    // Only tasks could join it otherwise.
    ...(driver === 'overlay' && { Attachable: true }),
    ...((pools || ipamDriver) && { IPAM: { Driver: ipamDriver ?? 'default', Options: ipamOptions, Config } }),
  };
}

export function asNetwork(found: Dockerode.NetworkInspectInfo): EngineNetwork {
  return {
    id: found.Id,
    name: found.Name,
    labels: found.Labels ?? {},
    definition: {
      driver: found.Driver,
      options: found.Options ?? {},
      isInternal: found.Internal,
      hasIpv6: found.EnableIPv6,
      pools: (found.IPAM?.Config ?? []).map(({ Subnet = '' }) => ({ subnet: Subnet })),
    },
  };
}
