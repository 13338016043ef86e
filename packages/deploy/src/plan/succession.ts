/** What a service takes over from others, such as after it was renamed. */

import { INTERNAL_ROUTE } from '@rollcall/membership';
import type { FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { volumeSource, writtenSources } from '../model/mounts.ts';
import { safeOrder } from '../model/safe-order.ts';
import { containersOf, type Workload } from '../state/workload.ts';
import { msg, suggest } from '../support/message.ts';

/** Whether the containers of an obsolete service must stop before a service takes their name, host ports or data. */
export function blocks(obsolete: readonly FoundContainer[], { service, spec }: Workload): boolean {
  const isExclusive = safeOrder(obsolete, obsolete, spec) === 'stop-first';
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

/** Whether the plain containers of a service can keep serving until its first nodes are ready. */
export function mayOverlap(plain: readonly FoundContainer[], { spec: { extras } }: Workload): boolean {
  return (
    extras?.updateOrder !== 'stop-first' &&
    !plain.some(({ mounts }) => mounts.some(({ isWritable }) => isWritable)) &&
    // The name holder takes over a static address.
    !extras?.networks?.some(({ ipv4, ipv6 }) => ipv4 || ipv6)
  );
}

/** The nodes of other services that have one of a service's routes. The balancers hand a route over when they drain. */
export function routeHolders(
  { service, spec }: Workload,
  containers: readonly FoundContainer[],
): FoundContainer[] {
  const routes = (spec.routes ?? []).filter((route) => route !== INTERNAL_ROUTE);
  return containers.filter(
    (each) => each.service !== service && each.spec?.routes?.some((route) => routes.includes(route)),
  );
}

/**
 * Services are replaced independently, and each restarts its old container after a failure. So data cannot move safely
 * from a plain container to another service while both remain.
 *
 * @throws CliError `VOLUME_IN_USE`
 */
export function rejectHandovers(workloads: readonly Workload[], containers: readonly FoundContainer[]): void {
  const services = workloads
    .filter(({ spec }) => !spec.isJob)
    .map((workload) => {
      const before = containersOf(workload, containers).flatMap(({ spec }) => writtenSources(spec?.volumes));
      const after = workload.count > 0 ? writtenSources(workload.spec.volumes) : [];
      return { ...workload, before, after };
    });
  for (const { service, before, after } of services.filter(({ role }) => role === 'plain')) {
    for (const source of before.filter((each) => !after.includes(each))) {
      const taker = services.find((each) => each.after.includes(source) && !each.before.includes(source));
      if (!taker) continue;
      throw new CliError(
        'VOLUME_IN_USE',
        `${taker.service} cannot take over ${source} while ${service} writes to it`,
        {
          advice: msg`Run ${suggest(`down --service ${service}`)}, which keeps the data, and then run this command again.`,
        },
      );
    }
  }
}
