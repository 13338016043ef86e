/** Compares the services of an app with the running containers. */

import { isDeployed, type ServiceChange } from '../execute/change.ts';
import { type FoundContainer, isLive, isPlaceholder } from '../model/container.ts';
import { differences } from '../model/differences.ts';
import { isNumbered } from '../model/names.ts';
import { groupBySlot } from '../model/nodes.ts';
import { peerServices } from '../model/peers.ts';
import { containersOf, type ServiceKey, UNRESOLVED, type Workload } from '../state/workload.ts';

/**
 * @param obsolete the services to remove
 * @param failedJobs the jobs whose last run did not succeed
 */
export function planChanges(
  workloads: readonly Workload[],
  obsolete: readonly ServiceKey[],
  containers: readonly FoundContainer[],
  failedJobs: ReadonlySet<string> = new Set(),
): ServiceChange[] {
  const own = new Map(
    workloads.map((workload) => [workload.service, changeOf(workload, containersOf(workload, containers))]),
  );
  const deployed = workloads.filter(({ service }) => {
    const change = own.get(service);
    return change !== undefined && isDeployed(change);
  });
  const needed = new Set(deployed.flatMap((workload) => allDependencies(workload, workloads)));
  const changes = workloads.flatMap((workload): ServiceChange[] => {
    const { service, role, count } = workload;
    const change = own.get(service);
    const reasons = workload.dependsOn
      .filter((each) => each.restarts && own.get(each.service)?.action === 'replace')
      .map((each) => `it restarts with ${each.service}`);
    if (!workload.spec.isJob) {
      if (change || reasons.length === 0 || count === 0) return change ? [change] : [];
      return [{ kind: 'service', service, role, action: 'restart', reasons, countBefore: count, count }];
    }
    const isDue =
      reasons.length > 0 ||
      (change !== undefined && isDeployed(change)) ||
      needed.has(workload) ||
      failedJobs.has(service);
    return isDue && count > 0
      ? [
          {
            kind: 'service',
            service,
            role,
            action: 'run',
            reasons: [],
            countBefore: 0,
            count,
            spec: workload.spec,
          },
        ]
      : [];
  });
  const removals = obsolete.map((key): ServiceChange => {
    return {
      kind: 'service',
      ...key,
      action: 'remove',
      reasons: [],
      countBefore: countOf(containersOf(key, containers)),
      count: 0,
    };
  });
  return [...changes, ...removals];
}

function changeOf(workload: Workload, found: readonly FoundContainer[]): ServiceChange | undefined {
  const { service, role, count, spec } = workload;
  const countBefore = countOf(found);
  const change = (action: ServiceChange['action'], reasons: readonly string[] = []): ServiceChange => {
    return { kind: 'service', service, role, action, reasons, countBefore, count, spec };
  };
  if (found.length === 0) return role === 'plain' && count === 0 ? undefined : change('create');
  const reasons = [...new Set(found.flatMap((each) => whyOutdated(each, workload)))];
  const isFinished = found.length === count && found.every((each) => each.isFinished);
  if (reasons.length > 0) return change(isFinished && !spec.isJob ? 'run' : 'replace', reasons);
  if (countBefore !== count) return change('scale');
  if (isFinished) return undefined;
  // An interrupted restart leaves two equal containers in a slot.
  const isWhole =
    found.length <= Math.max(count, 1) &&
    found.every((each) => isLive(each) || isPlaceholder(each) || each.isFinished);
  return isWhole && !workload.isUnverified ? undefined : change('start');
}

/** Empty if the container can stay. */
export function whyOutdated(container: FoundContainer, workload: Workload): string[] {
  const { spec, imageId = UNRESOLVED, prefix, keepsOutdated } = workload;
  if (keepsOutdated) return [];
  const reasons = differences(container, { spec, imageId });
  const isRenamed = prefix !== undefined && !isNumbered(container.node, prefix);
  return reasons.length === 0 && isRenamed ? ['renamed'] : reasons;
}

export function countOf(containers: readonly FoundContainer[]): number {
  return groupBySlot(containers.filter((each) => !isPlaceholder(each))).length;
}

/** The direct and indirect dependencies of a service, each after its own. Compose has rejected cycles. */
export function allDependencies(workload: Workload, workloads: readonly Workload[]): Workload[] {
  const ordered = new Set<Workload>();
  const visit = ({ dependsOn }: Workload) => {
    for (const dependency of workloads.filter(({ service }) =>
      dependsOn.some((each) => each.service === service),
    )) {
      if (ordered.has(dependency)) continue;
      visit(dependency);
      ordered.add(dependency);
    }
  };
  visit(workload);
  return [...ordered];
}

/** Marks the containers that must be replaced because they use the namespaces or volumes of one that goes. */
export function markLostPeers(
  containers: readonly FoundContainer[],
  workloads: readonly Workload[],
): FoundContainer[] {
  const goes = (id: string): boolean => {
    const peer = containers.find((each) => each.id === id);
    const workload = workloads.find(({ service }) => service === peer?.service);
    return !peer || (workload !== undefined && whyOutdated(marked(peer), workload).length > 0);
  };
  // A job is replaced whenever its dependent is, and its successor has the same volumes.
  const usesJob = ({ spec }: FoundContainer) =>
    workloads.some((each) => each.spec.isJob && spec && peerServices(spec).includes(each.service));
  const marked = (container: FoundContainer): FoundContainer =>
    container.peerIds?.some(goes) && !usesJob(container) ? { ...container, losesPeer: true } : container;
  return containers.map(marked);
}
