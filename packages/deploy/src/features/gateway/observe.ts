/** Reads how an app shares its server. With one app, that takes no request to the engine. */

import { runtimeOf } from '../../execute/gateway/containers.ts';
import { withTable } from '../../execute/gateway/read.ts';
import { isNewer } from '../../model/build.ts';
import type { Environment, Published } from '../../model/container.ts';
import { type FoundGateway, gatewaysOf, gatewayVersion } from '../../model/gateway.ts';
import { buildOf, ownName } from '../../model/own-images.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { SharedPorts, Sharing } from '../../state/gateway/sharing.ts';
import { allHolders, firstBalancer, gatewayFor, imageConfigOf, neighbor } from '../../state/gateway/site.ts';
import { hasApp } from '../../state/gateway/table.ts';
import { UNRESOLVED } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { readEntry, readHosts } from './entry.ts';

export async function observeSharing(desired: DesiredApp, cluster: Cluster): Promise<Sharing> {
  const { teardown, workloads, balancers, restart, traffic } = desired;
  // A drain or maintenance mode must work whatever state the gateway is in.
  if (!(teardown || workloads || balancers || restart || traffic?.added)) return { former: [] };
  const published = firstBalancer(cluster, desired)?.spec.published;
  const gateway = published && gatewayFor(published, cluster);
  const others = gatewaysOf(cluster).filter(({ site }) => site.owner !== gateway?.site.owner);
  const read = (gateways: readonly FoundGateway[]) => all(gateways, (each) => withTable(each, cluster));
  if (teardown && teardown.service === undefined)
    return { former: await read([gateway ?? [], others].flat()) };
  // Only a command that defines the balancers brings a gateway.
  const isShared = gateway && (balancers || gatewaysOf(cluster).length > others.length);
  const [former, shared] = await Promise.all([
    read(others),
    isShared ? observePorts(gateway, published, desired, cluster) : undefined,
  ]);
  return { published, shared, former };
}

async function observePorts(
  found: FoundGateway,
  published: Published,
  desired: DesiredApp,
  cluster: Cluster,
): Promise<SharedPorts> {
  const { site, servers, links } = found;
  const owner = neighbor(site.owner, cluster);
  const [own, owners] = [firstBalancer(cluster, desired), firstBalancer(owner)];
  const labelsOf = async (container: { readonly imageId: string } | undefined) =>
    container && (await imageConfigOf(container, cluster))?.labels;
  // The plan installs the current version of Rollcall's own image, whichever the engine has now.
  const isPending = own?.imageId === UNRESOLVED && ownName(own.spec.image) !== undefined;
  const [gateway, entry, currentHosts, ownImage, serverImages] = await Promise.all([
    withTable(found, cluster),
    readEntry(cluster, desired),
    readHosts(cluster),
    isPending ? undefined : labelsOf(own),
    all(servers, labelsOf),
  ]);
  const holders = allHolders(cluster.all).filter((each) => each.owner === site.owner);
  const hasPort = owners ? owners.spec.published?.http === site.port : servers.length + links.length === 0;
  const addsOwner = hasPort && owner.name !== cluster.name && !hasApp(gateway.table, owner.name);
  const [ownerEntry, ownerImage] = addsOwner
    ? await Promise.all([readEntry(owner), labelsOf(owners ?? holders[0])])
    : [];
  const isOld = (labels: Environment | undefined) => labels !== undefined && gatewayVersion(labels) === 0;
  return {
    gateway,
    published,
    entry,
    currentHosts,
    ownerEntry,
    openPorts: holders.filter(({ state }) => state === 'running').map(({ port }) => port),
    outdated: [...(isOld(ownerImage) ? [owner.name] : []), ...(isOld(ownImage) ? [cluster.name] : [])],
    isForeign: [...holders, ...servers].some((each) => !runtimeOf(cluster).manages(each)),
    isUpgrade:
      desired.balancers !== undefined &&
      servers.length > 0 &&
      serverImages.every((each) => ownImage && each && supersedes(ownImage, each)),
  };
}

/** Compares the labels of two balancer images. Without a known order, the gateway stays as it is. */
export function supersedes(next: Environment, running: Environment): boolean {
  const [nextBuild, runningBuild] = [next, running].map((Labels) =>
    buildOf('haproxy', { config: { Labels } }),
  );
  const order = gatewayVersion(next) - gatewayVersion(running);
  return order === 0 ? runningBuild !== undefined && isNewer(nextBuild, runningBuild) : order > 0;
}
