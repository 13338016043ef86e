/** Plans the return of a cluster to a release. */

import type { Cluster } from '../../cluster/cluster.ts';
import type { FoundContainer } from '../../model/container.ts';
import { volumeSource } from '../../model/mounts.ts';
import { type Change, countOf, isDeployed, planChanges } from '../converge/changes.ts';
import type { Convergence } from '../converge/converge.ts';
import { rejectHandovers } from '../converge/succession.ts';
import {
  containersOf,
  isSameService,
  type ServiceTarget,
  serviceContainers,
  serviceKeys,
} from '../converge/target.ts';
import { type Release, type ReleasedService, releasedContainers } from './release.ts';
import { releasedImage, runsReleasedImage } from './released-image.ts';

export interface Restoration extends Convergence {
  /** Explains each plain container that stays as it is. */
  readonly notes: readonly string[];
}

/**
 * The number of nodes is not part of a release, so each service keeps its own. A plain container with data is never
 * removed or given another image: an older database may not be able to read what a newer one has written.
 *
 * @param counts the containers that determine the number of nodes
 * @throws CliError `IMAGE_ABSENT`, `VOLUME_IN_USE`
 */
export async function planRestoration(
  release: Release,
  cluster: Cluster,
  counts: readonly FoundContainer[] = serviceContainers(cluster),
): Promise<Restoration> {
  const containers = releasedContainers(serviceContainers(cluster));
  // A successor that never started has written nothing.
  const stateful = containers.filter(
    ({ role, state, mounts }) =>
      role === 'plain' && state !== 'created' && mounts.some(({ isWritable }) => isWritable),
  );
  const kept = new Set(stateful);
  const targets: ServiceTarget[] = [];
  for (const released of release.services) {
    const holders = stateful.filter((container) => holdsDataOf(container, released));
    const isSameImage = await Promise.all(holders.map((each) => runsReleasedImage(each, released, cluster)));
    if (isSameImage.includes(false)) continue;
    for (const holder of holders) kept.delete(holder);
    const existing = containersOf(released, counts);
    const count = existing.length > 0 ? countOf(existing) : released.count;
    const { dependsOn = [] } = released;
    targets.push({ ...(await releasedImage(released, release, containers, cluster)), count, dependsOn });
  }
  rejectHandovers(targets, containers);
  const staying = serviceKeys([...kept]);
  const obsolete = serviceKeys(containers).filter(
    (key) => ![...targets, ...staying].some((each) => isSameService(each, key)),
  );
  const changes = planChanges(targets, obsolete, containers);
  return {
    targets: targets.map((target) => awaitingOnlyChanges(target, changes)),
    changes,
    balancers: undefined,
    secrets: new Map(
      Object.entries(release.secrets).map(([version, text]) => [version, Buffer.from(text, 'base64')]),
    ),
    isRollback: true,
    notes: staying
      .filter((key) => !targets.some((each) => isSameService(each, key)))
      .map(
        ({ service }) =>
          `${service} has data, so it is not rolled back, although its image is not part of release ${release.number}.`,
      ),
  };
}

/** The release that is being replaced may be why a database is unhealthy, so a rollback does not wait for that. */
function awaitingOnlyChanges(target: ServiceTarget, changes: readonly Change[]): ServiceTarget {
  const dependsOn = target.dependsOn.map(({ service, mustBeHealthy }) => ({
    service,
    mustBeHealthy: mustBeHealthy && changes.some((each) => each.service === service && isDeployed(each)),
  }));
  return { ...target, dependsOn };
}

/** The service may have been renamed since. */
function holdsDataOf({ service, mounts }: FoundContainer, released: ReleasedService): boolean {
  if (service === released.service) return true;
  const sources = Object.values(released.spec.volumes ?? {}).map(volumeSource);
  return (
    released.role === 'plain' &&
    mounts.some(({ source, isWritable }) => isWritable && sources.includes(source))
  );
}
