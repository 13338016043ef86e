/** Compares the services of an app with the running containers. */
import { type FoundContainer, isLive, isPlaceholder } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { groupBySlot } from '../../model/nodes.ts';
import { containersOf, type ServiceKey, type ServiceTarget } from './target.ts';

export interface Change extends ServiceKey {
  /** `run` is for a job. `start` is for containers that are up to date, but stopped. */
  readonly action: 'create' | 'replace' | 'scale' | 'start' | 'run' | 'remove';
  /** The names of what differs. They never include the value of a variable, a setting or a secret. */
  readonly reasons: readonly string[];
  readonly countBefore: number;
  readonly count: number;
}

/** Whether the service starts to run a new spec, which is when its `before-deploy` and its jobs run. */
export function isDeployed({ action, count, countBefore }: Change): boolean {
  // A spec that was deployed with 0 nodes has never run.
  return count > 0 && (action === 'replace' || countBefore === 0);
}

/**
 * @param obsolete the services to remove
 * @param failedJobs the jobs whose last run did not succeed
 */
export function planChanges(
  targets: readonly ServiceTarget[],
  obsolete: readonly ServiceKey[],
  containers: readonly FoundContainer[],
  failedJobs: ReadonlySet<string> = new Set(),
): Change[] {
  const own = new Map(
    targets.map((target) => [target.service, changeOf(target, containersOf(target, containers))]),
  );
  const deployed = targets.filter(({ service }) => {
    const change = own.get(service);
    return change !== undefined && isDeployed(change);
  });
  const needed = new Set(deployed.flatMap((target) => allDependencies(target, targets)));
  const changes = targets.flatMap((target): Change[] => {
    const { service, role, count } = target;
    const change = own.get(service);
    if (!target.spec.isJob) return change ? [change] : [];
    const isDue =
      (change !== undefined && isDeployed(change)) || needed.has(target) || failedJobs.has(service);
    return isDue && count > 0 ? [{ service, role, action: 'run', reasons: [], countBefore: 0, count }] : [];
  });
  const removals = obsolete.map((key): Change => {
    return {
      ...key,
      action: 'remove',
      reasons: [],
      countBefore: countOf(containersOf(key, containers)),
      count: 0,
    };
  });
  return [...changes, ...removals];
}

function changeOf(target: ServiceTarget, found: readonly FoundContainer[]): Change | undefined {
  const { service, role, count, spec, imageId = '' } = target;
  const countBefore = countOf(found);
  const change = (action: Change['action'], reasons: readonly string[] = []): Change => {
    return { service, role, action, reasons, countBefore, count };
  };
  if (found.length === 0) return role === 'plain' && count === 0 ? undefined : change('create');
  const reasons = [...new Set(found.flatMap((each) => differences(each, { spec, imageId })))];
  if (reasons.length > 0) return change('replace', reasons);
  if (countBefore !== count) return change('scale');
  return found.some((each) => !isLive(each) && !isPlaceholder(each)) ? change('start') : undefined;
}

export function countOf(containers: readonly FoundContainer[]): number {
  return groupBySlot(containers.filter((each) => !isPlaceholder(each))).length;
}

/** The direct and indirect dependencies of a service, each after its own. Compose has rejected cycles. */
export function allDependencies(target: ServiceTarget, targets: readonly ServiceTarget[]): ServiceTarget[] {
  const ordered = new Set<ServiceTarget>();
  const visit = ({ dependsOn }: ServiceTarget) => {
    for (const dependency of targets.filter(({ service }) =>
      dependsOn.some((each) => each.service === service),
    )) {
      if (ordered.has(dependency)) continue;
      visit(dependency);
      ordered.add(dependency);
    }
  };
  visit(target);
  return [...ordered];
}
