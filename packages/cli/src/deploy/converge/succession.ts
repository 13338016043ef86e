/** What a service takes over from others, such as after it was renamed. */
import { INTERNAL_ROUTE } from '@rollcall/membership';
import type { FoundContainer } from '../../model/container.ts';
import { volumeSource } from '../../model/mounts.ts';
import { safeOrder } from '../../model/safe-order.ts';
import type { ServiceTarget } from './target.ts';

/** Whether the containers of an obsolete service must stop before a service takes their name, host ports or data. */
export function blocks(obsolete: readonly FoundContainer[], { service, spec }: ServiceTarget): boolean {
  const isExclusive = safeOrder(obsolete, obsolete) === 'stop-first';
  const written = obsolete.flatMap(({ mounts }) =>
    mounts.filter(({ isWritable }) => isWritable).map(({ source }) => source),
  );
  const hostPorts = obsolete.flatMap(
    (each) => each.spec?.extras?.ports?.map(({ hostPort }) => hostPort) ?? [],
  );
  return (
    obsolete.some((each) => each.service === service) ||
    (spec.extras?.ports ?? []).some(({ hostPort }) => hostPort !== '' && hostPorts.includes(hostPort)) ||
    (isExclusive &&
      Object.values(spec.volumes ?? {}).some((volume) => written.includes(volumeSource(volume) ?? '')))
  );
}

/** The nodes of other services that have one of a service's routes. The balancers hand a route over when they drain. */
export function routeHolders(
  { service, spec }: ServiceTarget,
  containers: readonly FoundContainer[],
): FoundContainer[] {
  const routes = (spec.routes ?? []).filter((route) => route !== INTERNAL_ROUTE);
  return containers.filter(
    (each) => each.service !== service && each.spec?.routes?.some((route) => routes.includes(route)),
  );
}
