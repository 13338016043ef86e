/** Decides in which order the services of an app change. */
import { allDependencies, type Change, isDeployed } from './changes.ts';
import type { ServiceTarget } from './target.ts';

export type Stage<Target> =
  | { readonly do: 'balancers' }
  | { readonly do: 'before-deploy'; readonly target: Target }
  /** Changes these services together, and waits until they are ready. */
  | { readonly do: 'services'; readonly targets: readonly Target[] };

/**
 * Hooks and jobs run as early as their dependencies allow, so that no node has been replaced if one fails. Everything
 * else follows in `depends_on` order.
 *
 * @param hasBalancer a suitable balancer is running. Replacing it can wait, but the first one is needed at once.
 * @param runsHooks false for a rollback
 */
export function planStages<Target extends ServiceTarget>(
  targets: readonly Target[],
  changes: readonly Change[],
  { hasBalancer, runsHooks }: { readonly hasBalancer: boolean; readonly runsHooks: boolean },
): Stage<Target>[] {
  const changeOf = ({ service }: ServiceTarget) =>
    changes.find((each) => each.service === service && each.action !== 'remove');
  const mustBeHealthy = new Set(
    targets
      .filter(changeOf)
      .flatMap(({ dependsOn }) =>
        dependsOn.filter((each) => each.mustBeHealthy).map(({ service }) => service),
      ),
  );
  const pending = new Set(
    targets.filter((each) => changeOf(each) || (each.role === 'plain' && mustBeHealthy.has(each.service))),
  );
  const levels = byLevel(targets);
  const take = (isWanted: (target: ServiceTarget) => boolean) =>
    levels.flatMap((level): Stage<Target>[] => {
      const wanted = level.filter((target) => isWanted(target) && pending.delete(target));
      return wanted.length > 0 ? [{ do: 'services', targets: wanted }] : [];
    });
  const early = levels.flat().flatMap((target): Stage<Target>[] => {
    const change = changeOf(target);
    const hasHook = runsHooks && change && isDeployed(change) && target.spec.beforeDeploy !== undefined;
    if (!hasHook && change?.action !== 'run') return [];
    const dependencies = allDependencies(target, targets);
    // Nodes that already serve do so until all hooks have passed.
    const isNeeded = (each: ServiceTarget) =>
      dependencies.includes(each) &&
      (each.role === 'plain' || changeOf(each)?.action === 'start' || changeOf(each)?.countBefore === 0);
    const before = take(isNeeded);
    return [
      ...before,
      ...(hasHook ? [{ do: 'before-deploy' as const, target }] : take((each) => each === target)),
    ];
  });
  const balancers: Stage<Target> = { do: 'balancers' };
  return [...(hasBalancer ? [...early, balancers] : [balancers, ...early]), ...take(() => true)];
}

/** Groups services so that each depends only on those in earlier groups. */
function byLevel<Target extends ServiceTarget>(targets: readonly Target[]): Target[][] {
  const levels: Target[][] = [];
  for (let rest = targets; rest.length > 0; ) {
    const waiting = new Set(rest.map(({ service }) => service));
    const free = rest.filter(({ dependsOn }) => dependsOn.every(({ service }) => !waiting.has(service)));
    const level = free.length > 0 ? free : [...rest];
    levels.push(level);
    rest = rest.filter((each) => !level.includes(each));
  }
  return levels;
}
