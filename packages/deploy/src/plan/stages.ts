/** Decides in which order the services of an app change. */
import { isDeployed, type ServiceChange } from '../execute/change.ts';
import type { Workload } from '../state/workload.ts';
import { allDependencies } from './changes.ts';

/** Changes these services together, and waits until they are ready. */
export interface ChangeStage {
  readonly workloads: readonly Workload[];
  readonly balancers?: true;
}

export type Stage = ChangeStage | { readonly hookOf: Workload };

/**
 * Hooks and jobs run as early as their dependencies allow, so that no node has been replaced if one fails. Everything
 * else follows in `depends_on` order. Built-in services come last, so that a failed deploy leaves them as they are.
 *
 * @param hasBalancer a suitable balancer is running. Replacing it can wait, but the first one is needed at once.
 * @param runsHooks false for a rollback
 */
export function planStages(
  workloads: readonly Workload[],
  changes: readonly ServiceChange[],
  { hasBalancer, runsHooks }: { readonly hasBalancer: boolean; readonly runsHooks: boolean },
): Stage[] {
  const changeOf = ({ service }: Workload) =>
    changes.find((each) => each.service === service && each.action !== 'remove');
  const mustBeHealthy = new Set(
    workloads
      .filter(changeOf)
      .flatMap(({ dependsOn }) =>
        dependsOn.filter((each) => each.mustBeHealthy).map(({ service }) => service),
      ),
  );
  const pending = new Set(
    workloads.filter((each) => changeOf(each) || (each.role === 'plain' && mustBeHealthy.has(each.service))),
  );
  const levels = byLevel(workloads);
  const take = (isWanted: (workload: Workload) => boolean) =>
    levels.flatMap((level): Stage[] => {
      const wanted = level.filter((workload) => isWanted(workload) && pending.delete(workload));
      return wanted.length > 0 ? [{ workloads: wanted }] : [];
    });
  const early = levels.flat().flatMap((workload): Stage[] => {
    const change = changeOf(workload);
    const hasHook = runsHooks && change && isDeployed(change) && workload.spec.beforeDeploy !== undefined;
    if (!hasHook && !(change && workload.spec.isJob)) return [];
    const dependencies = allDependencies(workload, workloads);
    // Nodes that already serve do so until all hooks have passed.
    const isNeeded = (each: Workload) =>
      dependencies.includes(each) &&
      (each.role === 'plain' || changeOf(each)?.action === 'start' || changeOf(each)?.countBefore === 0);
    const before = take(isNeeded);
    return [...before, ...(hasHook ? [{ hookOf: workload }] : take((each) => each === workload))];
  });
  const balancers: Stage = { workloads: [], balancers: true };
  return [
    ...(hasBalancer ? [...early, balancers] : [balancers, ...early]),
    ...take(({ spec }) => !spec.isBuiltIn),
    ...take(() => true),
  ];
}

/** Groups services so that each depends only on those in earlier groups. */
function byLevel(workloads: readonly Workload[]): Workload[][] {
  const levels: Workload[][] = [];
  for (let rest = workloads; rest.length > 0; ) {
    const waiting = new Set(rest.map(({ service }) => service));
    const free = rest.filter(({ dependsOn }) => dependsOn.every(({ service }) => !waiting.has(service)));
    const level = free.length > 0 ? free : [...rest];
    levels.push(level);
    rest = rest.filter((each) => !level.includes(each));
  }
  return levels;
}
