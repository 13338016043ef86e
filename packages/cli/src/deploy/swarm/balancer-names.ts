import type { FoundContainer, Spec } from '../../model/container.ts';

/**
 * The names that the balancers of a Swarm carry as network aliases. A change replaces them, so the name of a removed
 * service stays until another change. That also keeps it resolving for the old nodes that still call it.
 *
 * @param wanted the names of the services that must be callable
 * @param plain the plain containers, whose names must not lead to the balancers
 */
export function balancerNames(
  wanted: readonly string[],
  plain: readonly Spec[],
  containers: readonly FoundContainer[],
): readonly string[] {
  const taken = plain.flatMap(({ service, extras }) => [service, ...(extras?.aliases ?? [])]);
  const current = containers.find(({ role }) => role === 'balancer')?.spec?.serviceNames ?? [];
  if (wanted.every((name) => current.includes(name)) && !current.some((name) => taken.includes(name)))
    return current;
  const running = current.filter(
    (name) => !taken.includes(name) && containers.some(({ service }) => service === name),
  );
  return [...new Set([...wanted, ...running])].sort();
}
