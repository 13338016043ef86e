/** Lists what should be running after a command. A crashed container is included, or any command would end its alert. */
import type { Expected } from '@rollcall/monitor';
import { type FoundContainer, isPlaceholder, type Spec } from '../../model/container.ts';
import { exposedPorts } from '../../model/image-config.ts';
import { plainContainers } from '../../model/labels.ts';
import { hasSchedule } from '../../model/schedule.ts';
import { NO_PORT } from '../../model/service-variables.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Hosts } from '../../plan/driver.ts';
import { allContainers, type Cluster } from '../../state/cluster.ts';
import { finishedIds } from '../../state/finished.ts';
import type { Release } from '../../state/releases/release.ts';
import { serviceKeys } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { findMonitor } from './client.ts';
import { isMonitor } from './spec.ts';

export async function readExpected(
  cluster: Cluster,
  release: Release | undefined,
  hosts: Hosts | undefined,
): Promise<Expected> {
  const [finished, host, members] = await Promise.all([
    finishedIds(plainContainers(cluster), cluster.engine),
    hosts?.primary(),
    hosts?.inService(),
  ]);
  const lasting = allContainers(cluster)
    .filter((each) => !isPlaceholder(each) && !isMonitor(each) && !each.spec?.isJob && !finished.has(each.id))
    .filter((each) => each.role !== 'plain' || isReachable(each, cluster));
  // Of the containers in one slot, only one is meant to run.
  const runningLast = lasting.toSorted(
    (a, b) => Number(a.state === 'running') - Number(b.state === 'running'),
  );
  const wanted = [...new Map(runningLast.map((each) => [each.slot, each])).values()];

  const services = await all(
    serviceKeys(wanted),
    async ({ service, role }): Promise<Expected['services'][number]> => {
      const own = wanted.filter((each) => each.service === service && each.role === role);
      if (role === 'plain') {
        const containers = await all(own, (each) => probeTarget(each, cluster));
        return { kind: 'container', service, containers, ...(own.some(mayFinish) && { mayFinish: true }) };
      }
      const dependsOn = release?.services
        .find((each) => each.service === service)
        ?.dependsOn?.map((each) => each.service);
      return { kind: nodeKind(own[0]?.spec), service, nodes: own.map(({ node }) => node), dependsOn };
    },
  );
  const balancers = wanted.filter(({ role }) => role === 'balancer');
  // A host that is down has no containers.
  const onHosts = members?.map((name) => ({
    node: balancers.find((each) => each.host === name)?.node ?? name,
    host: name,
  }));
  const spare = members && balancers.filter((each) => each.host && !members.includes(each.host));
  return {
    services,
    balancers: onHosts ?? balancers.map(({ node }) => ({ node })),
    spareBalancers: spare?.map(({ node }) => node),
    host,
  };
}

export function isReachable({ networks }: FoundContainer, cluster: Cluster): boolean {
  return networks.some((name) => findMonitor(cluster)?.networks.includes(name));
}

/** A container that something else has removed, such as a prune, stays expected until a command decides otherwise. */
export function withLost(found: Expected, before: Expected, desired: DesiredApp, cluster: Cluster): Expected {
  const { workloads = [], obsolete = [], traffic, balancers } = desired;
  const scaled = workloads.filter(({ keepsOutdated }) => keepsOutdated || (desired.record && !desired.whole));
  const decided = [...obsolete, ...scaled, traffic?.removed].map((each) => each?.service);
  const containers = allContainers(cluster);
  const isGone = (name: string) => !containers.some(({ id, node }) => id === name || node === name);
  const padded = <T>(now: readonly T[], old: readonly T[], nameOf: (each: T) => string) =>
    [...now, ...old.filter((each) => isGone(nameOf(each)))].slice(0, Math.max(now.length, old.length));

  const services = new Map(found.services.map((each) => [each.service, each]));
  for (const old of before.services.filter(({ service }) => !decided.includes(service))) {
    const { service } = old;
    const now = services.get(service);
    if (!now) {
      if (!containers.some((each) => each.service === service)) services.set(service, old);
    } else if ('nodes' in now && 'nodes' in old)
      services.set(service, { ...now, nodes: padded(now.nodes, old.nodes, String) });
    else if ('containers' in now && 'containers' in old)
      services.set(service, { ...now, containers: padded(now.containers, old.containers, ({ id }) => id) });
  }
  const hasDecidedBalancers =
    found.host !== undefined || (balancers !== undefined && desired.record !== undefined);
  return {
    ...found,
    services: [...services.values()],
    balancers: hasDecidedBalancers
      ? found.balancers
      : padded(found.balancers, before.balancers, ({ node }) => node),
  };
}

/** A script that is still running looks like a server. */
function mayFinish({ finishing, state }: FoundContainer): boolean {
  return finishing !== undefined && state === 'running';
}

function nodeKind(spec: Spec | undefined) {
  if (hasSchedule(spec)) return spec?.backup ? 'backup' : 'job';
  return spec?.env['ROLLCALL_PORT'] === NO_PORT ? 'worker' : 'service';
}

async function probeTarget({ id, name, imageId, spec }: FoundContainer, { engine }: Cluster) {
  const { exposedPorts: exposed = [], ports: published = [] } = spec?.extras ?? {};
  const declared = [...exposed, ...published.map(({ target }) => target)].flatMap(
    (port) => Number(port.replace(/\/tcp$/, '')) || [],
  );
  const image = await engine.finishedImage(imageId);
  return { id, name, ports: [...new Set([...declared, ...exposedPorts(image?.config ?? {})])] };
}
