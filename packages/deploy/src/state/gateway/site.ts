/** Finds the app or the gateway with which an app shares its web ports. */
import { hostOf } from '@rollcall/membership';
import type { DesiredContainer, Environment, Published, Spec } from '../../model/container.ts';
import type { EngineContainer } from '../../model/engine-container.ts';
import { type FoundGateway, findGateways, gatewayVersion, lendsPorts } from '../../model/gateway.ts';
import { variablesOf } from '../../model/image-config.ts';
import { CLUSTER_LABEL, clusterContainers, instanceLabels } from '../../model/labels.ts';
import { addressesOverlap } from '../../model/networks.ts';
import { regularBalancers } from '../../model/nodes.ts';
import { PORT_LABEL, type PortHolder, parseAddresses } from '../../model/port-holders.ts';
import type { Cluster } from '../cluster.ts';

type Snapshot = Pick<Cluster, 'name' | 'engine' | 'all'>;

/**
 * Returns the gateway for an app's HTTP port, which has no containers yet if only one other app has that port.
 * It is undefined if the app has the port to itself.
 */
export function gatewayFor({ bind, http }: Published, cluster: Snapshot): FoundGateway | undefined {
  const { name, all } = cluster;
  const isWanted = ({ address, port }: { address: string; port: number }) =>
    port === http && addressesOverlap(address, bind);
  const existing = findGateways(all).find(({ site }) => isWanted(site));
  if (existing) return existing;
  const holders = allHolders(all).filter(isWanted);
  if (holders.some(({ owner, state }) => owner === name && state === 'running')) return undefined;
  const holder = holders
    .sort((a, b) => Number(b.state === 'running') - Number(a.state === 'running'))
    .find((each) => each.owner !== name && isLendable(each, neighbor(each.owner, cluster)));
  return (
    holder && { site: { owner: holder.owner, address: holder.address, port: http }, servers: [], links: [] }
  );
}

/** A stopped app only keeps its port if it has host names to defend. A new one has its holders before its balancer. */
function isLendable({ port, state, labels }: PortHolder, owner: Cluster): boolean {
  const balancer = firstBalancer(owner);
  if (lendsPorts(owner) || (balancer && balancer.spec.published?.http !== port)) return false;
  if (state === 'running') return true;
  const own = owner.all.filter((each) => each.labels[CLUSTER_LABEL] === labels[CLUSTER_LABEL]);
  return (
    own.some((each) => gatewayVersion(each.labels) > 0) &&
    owner.containers.some(({ spec }) => spec?.routes?.some(hostOf))
  );
}

/** The ports of a first balancer that another app holds, and that a gateway can share. */
export function shareablePorts(published: Published, cluster: Snapshot): number[] {
  const site = gatewayFor(published, cluster)?.site;
  if (!site) return [];
  const { stats, tcp = {} } = firstBalancer(neighbor(site.owner, cluster))?.spec.published ?? {};
  return allHolders(cluster.all)
    .filter(({ owner, port }) => owner === site.owner && [published.http, published.https].includes(port))
    .map(({ port }) => port)
    .filter((port) => ![stats, ...Object.values(tcp)].includes(port));
}

export function allHolders(all: readonly EngineContainer[]): (PortHolder & { readonly owner: string })[] {
  return all.flatMap((container) => {
    const { [CLUSTER_LABEL]: owner, [PORT_LABEL]: address = '' } = container.labels;
    return owner ? parseAddresses(address).map((port) => ({ ...container, ...port, owner })) : [];
  });
}

/** Another app in the same snapshot. The containers that a scheduler has placed for it have no node names. */
export function neighbor(name: string, { engine, all }: Snapshot): Cluster {
  const named = all
    .filter(({ labels }) => labels[CLUSTER_LABEL] === name)
    .map((each) => ({ ...each, labels: { ...instanceLabels({ node: each.name }), ...each.labels } }));
  return { name, engine, all, containers: clusterContainers(name, named) };
}

/** The balancer that has an app's public ports after a change. */
export function firstBalancer(
  { containers }: Pick<Cluster, 'containers'>,
  { balancers }: { readonly balancers?: readonly DesiredContainer[] | undefined } = {},
): DesiredContainer | undefined {
  const first = balancers?.[0] ?? regularBalancers(containers)[0];
  if (!first?.spec) return undefined;
  const { node, role, spec, imageId } = first;
  // While the first one is missing, the others still know its ports.
  return { node, role, imageId, spec: spec.sharedPorts ? { ...spec, published: spec.sharedPorts } : spec };
}

/** Undefined for an image that is not on the engine yet. The engine may have deleted that of a running container. */
export async function imageConfigOf(
  { spec, imageId }: { readonly spec?: Spec | undefined; readonly imageId: string | undefined },
  { engine, all }: Snapshot,
): Promise<{ readonly env: Environment; readonly labels: Environment } | undefined> {
  const reference = imageId || spec?.image;
  const image = reference ? await engine.finishedImage(reference) : undefined;
  if (image) return { env: variablesOf(image.config), labels: image.config.Labels ?? {} };
  const container = all.find((each) => each.imageId === imageId);
  return container && { env: {}, labels: container.labels };
}
