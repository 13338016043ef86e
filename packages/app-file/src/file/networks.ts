/** Translates the networks of a Compose project. They have the names that Compose gives them. */
import type { ExtraSettings, NetworkDefinition, ServiceNetwork } from '@rollcall/deploy';
import { withDynamicRange } from './dynamic-range.ts';
import { runsAsNodes } from './extension.ts';
import type { CommonKeys, ProjectKeys } from './keys.ts';
import { mappingAt, withoutEmpty } from './values.ts';

export function networkSettings(keys: CommonKeys, project: ProjectKeys): ExtraSettings {
  if (keys.network_mode !== undefined) return {};
  const { networks: given = { default: {} }, links = [], external_links: externalLinks = [] } = keys;
  const shared = clusterNetworkKey(project);
  const networks = Object.entries(given)
    .sort(([, one], [, other]) => (other.priority ?? 0) - (one.priority ?? 0))
    .map(
      ([key, each], index): ServiceNetwork => ({
        ...(key === shared ? { network: project.name ?? '' } : ownNetwork(key, project)),
        ...withoutEmpty({
          aliases: each.aliases,
          ipv4: each.ipv4_address,
          ipv6: each.ipv6_address,
          linkLocal: each.link_local_ips,
          mac: each.mac_address ?? (index === 0 ? keys.mac_address : undefined),
          options: {
            ...each.driver_opts,
            ...withoutEmpty({ 'com.docker.network.endpoint.ifname': each.interface_name }),
          },
          gatewayPriority: each.gw_priority,
        }),
      }),
    );
  // These specs keep their earlier form, so that neither an upgrade nor another service's network recreates a database.
  const isImplied =
    networks.every(({ network, aliases, ...rest }) => Object.keys(rest).length === 0) &&
    (!hasCustomNetworks(project) || Object.keys(given).join() === shared);
  return withoutEmpty({
    networks: isImplied ? [] : networks,
    aliases: [
      isImplied ? networks.flatMap(({ aliases = [] }) => aliases) : [],
      keys.container_name ?? [],
    ].flat(),
    links: [...links, ...externalLinks].filter((link) => new Set(link.split(':')).size > 1),
  });
}

function hasCustomNetworks(project: ProjectKeys): boolean {
  return Object.entries(project.networks ?? {}).some(
    ([key, { external }]) => !external && !(key === 'default' && isOrdinary(key, project)),
  );
}

/** The network for which the cluster's own stands in. All nodes are in that, so it must be one that they all list. */
function clusterNetworkKey(project: ProjectKeys): string | undefined {
  const nodes = Object.values(project.services ?? {}).filter((each) => runsAsNodes(each));
  const hasAllNodes = (key: string) =>
    !hasCustomNetworks(project) ||
    nodes.every((each) => key in mappingAt(mappingAt(each)['networks'] ?? { default: null }));
  return ['default', ...Object.keys(project.networks ?? {})].find(
    (key) => isOrdinary(key, project) && hasAllNodes(key),
  );
}

/** Whether a network has no settings, and no name by which another project could join it, except for the cluster's. */
function isOrdinary(key: string, project: ProjectKeys): boolean {
  const { name = `${project.name}_${key}`, external } = project.networks?.[key] ?? {};
  const isUnnamed = name === project.name || name === `${project.name}_default`;
  return !external && isUnnamed && Object.keys(definitionOf(key, project)).length === 0;
}

function ownNetwork(key: string, project: ProjectKeys): ServiceNetwork {
  const { name, external } = project.networks?.[key] ?? {};
  if (external) return { network: name ?? key };
  const definition = definitionOf(key, project);
  // Without these, `docker compose up` on the same engine rejects the network.
  const labels = { 'com.docker.compose.project': project.name ?? '', 'com.docker.compose.network': key };
  return {
    network: name === undefined || name === project.name ? `${project.name}_${key}` : name,
    definition: { ...definition, labels: { ...definition.labels, ...labels } },
  };
}

function definitionOf(key: string, { networks, services = {} }: ProjectKeys): NetworkDefinition {
  const { driver, ipam, ...keys } = networks?.[key] ?? {};
  const addresses = Object.values(services).map((each) =>
    String(mappingAt(mappingAt(mappingAt(each)['networks'])[key])['ipv4_address']),
  );
  return withoutEmpty({
    // The kind of cluster decides between these two.
    driver: driver === 'bridge' || driver === 'overlay' ? undefined : driver,
    options: keys.driver_opts,
    labels: keys.labels,
    isInternal: keys.internal,
    hasIpv6: keys.enable_ipv6,
    lacksIpv4: keys.enable_ipv4 === false,
    ipamDriver: ipam?.driver === 'default' ? undefined : ipam?.driver,
    ipamOptions: ipam?.options,
    pools: ipam?.config?.map(({ subnet, ip_range: range, gateway, aux_addresses: reserved }) =>
      withDynamicRange(withoutEmpty({ subnet, range, gateway, reserved }), addresses),
    ),
  });
}
