/** Plans the return of a cluster to a release. */

import { isDeepStrictEqual } from 'node:util';
import { isDeployed, type ServiceChange } from '../../execute/change.ts';
import type { FoundContainer } from '../../model/container.ts';
import { serviceEndpoints } from '../../model/endpoints.ts';
import { volumeSource } from '../../model/mounts.ts';
import { countOf, planChanges } from '../../plan/changes.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { rejectHandovers } from '../../plan/succession.ts';
import type { Cluster } from '../../state/cluster.ts';
import { finishedIds } from '../../state/finished.ts';
import { halfReplaced } from '../../state/overview/unfinished.ts';
import { pendingRelease } from '../../state/pending.ts';
import {
  isAsReleased,
  type Release,
  type ReleasedService,
  releasedContainers,
} from '../../state/releases/release.ts';
import { releasedImage, runsReleasedImage } from '../../state/releases/released-image.ts';
import {
  containersOf,
  isSameService,
  type ServiceKey,
  serviceContainers,
  serviceKeys,
  type Workload,
} from '../../state/workload.ts';
import { followingBackups, runningBackups } from '../backups/deployed.ts';
import { dataVolumes } from '../backups/spec.ts';
import { AppContainers } from './app-containers.ts';

/** It has no order, because an earlier release cannot vouch that the running one tolerates a second writer. */
const STRATEGY = { batches: 'all' } as const;

export interface Restoration extends DesiredApp {
  readonly workloads: readonly Workload[];
  readonly obsolete: readonly ServiceKey[];
  /** The services that need more than a start. */
  readonly differing: readonly ServiceKey[];
  /** Explains each plain container that stays as it is, and each service that returns without backups. */
  readonly notes: readonly string[];
}

/**
 * The number of nodes is not part of a release, so each service keeps its own. A plain container with data is never
 * removed or given another image: an older database may not be able to read what a newer one has written. That does
 * not apply to one with the image of the app's nodes.
 *
 * @param counts the containers that determine the number of nodes
 * @param failed the changes of a deploy that has failed, whose nodes may be gone
 * @throws CliError `IMAGE_ABSENT`, `VOLUME_IN_USE`
 */
export async function planRestoration(
  release: Release,
  cluster: Cluster,
  counts: readonly FoundContainer[] = serviceContainers(cluster),
  failed: readonly ServiceChange[] = [],
): Promise<Restoration> {
  const finished = await finishedServices(cluster);
  const isLasting = ({ service, role }: Pick<FoundContainer, 'service' | 'role'>) =>
    !finished.some((each) => each.service === service && each.role === role);
  const containers = releasedContainers(serviceContainers(cluster)).filter(isLasting);
  const app = new AppContainers(release, [...serviceContainers(cluster), ...failed]);
  // A successor that never started has written nothing.
  const stateful = containers
    .filter(
      ({ role, state, mounts }) =>
        role === 'plain' && state !== 'created' && mounts.some(({ isWritable }) => isWritable),
    )
    .filter((each) => !app.followsNodes(each));
  const kept = new Set(stateful);
  const workloads: Workload[] = [];
  const rejoining: Workload[] = [];
  for (const released of release.services.filter(isLasting)) {
    const holders = stateful.filter((each) => holdsDataOf(each, released) && !app.onlyShares(each, released));
    const isSameImage = await Promise.all(holders.map((each) => runsReleasedImage(each, released, cluster)));
    if (isSameImage.includes(false)) {
      rejoining.push(...inReleasedNetworks(released, holders, cluster.name));
      continue;
    }
    for (const holder of holders) kept.delete(holder);
    const existing = containersOf(released, counts);
    const count = existing.length > 0 ? countOf(existing) : released.count;
    const { dependsOn = [] } = released;
    workloads.push({
      ...(await releasedImage(released, release, containers, cluster)),
      count,
      dependsOn,
      strategy: STRATEGY,
    });
  }
  rejectHandovers(workloads, containers);
  const staying = serviceKeys([...kept]).filter((key) => !workloads.some((each) => isSameService(each, key)));
  workloads.push(...rejoining);
  const skipped = release.services.filter(
    (released) =>
      !isLasting(released) &&
      !containersOf(released, serviceContainers(cluster)).every((each) => isAsReleased(each, released)),
  );
  const obsolete = serviceKeys(containers).filter(
    (key) => ![...workloads, ...staying].some((each) => isSameService(each, key)),
  );
  const changes = planChanges(workloads, obsolete, containers);
  const backups = followingBackups(workloads, obsolete, cluster);
  return {
    workloads: [...workloads.map((workload) => awaitingOnlyChanges(workload, changes)), ...backups.workloads],
    obsolete: [...backups.obsolete, ...obsolete],
    differing: changes.filter(({ action }) => action !== 'start'),
    secrets: new Map(
      Object.entries(release.secrets).map(([version, text]) => [version, Buffer.from(text, 'base64')]),
    ),
    whole: 'rollback',
    notes: [
      ...staying.map(
        ({ service }) =>
          `${service} has data, so it is not rolled back, although its image is not part of release ${release.number}.`,
      ),
      ...skipped.map(
        ({ service }) =>
          `${service} has exited with 0, so it counts as finished and is not rolled back. If it should keep running, deploy it with \`restart: unless-stopped\`.`,
      ),
      ...returningWithoutBackups(workloads, release, cluster).map(
        ({ service }) =>
          `${service} returns without backups, because they are not part of a release. To back it up, deploy a file that lists it under x-rollcall.backup.services.`,
      ),
    ],
  };
}

/** Adding backups creates no release, so in an app that has some, any service with data may have had them. */
function returningWithoutBackups(
  workloads: readonly Workload[],
  { backedUp = [] }: Release,
  cluster: Cluster,
): Workload[] {
  const backups = runningBackups(cluster).map(({ spec }) => spec.backup);
  const present = [...serviceContainers(cluster), ...backups].map(({ service }) => service);
  return workloads
    .filter(({ service }) => !present.includes(service))
    .filter(
      ({ service, spec }) =>
        backedUp.includes(service) || (backups.length > 0 && Object.keys(dataVolumes(spec)).length > 0),
    );
}

/** A database that keeps its newer image must still be where the release's other services look for it. */
function inReleasedNetworks(
  released: ReleasedService,
  holders: readonly FoundContainer[],
  cluster: string,
): Workload[] {
  const own = containersOf(released, holders);
  const { spec, imageId } = own.toSorted((a, b) => (b.spec?.release ?? 0) - (a.spec?.release ?? 0))[0] ?? {};
  if (!spec) return [];
  const {
    networks: _external,
    extras: { networks: _custom, aliases: _aliases, ...extras } = {},
    ...rest
  } = spec;
  const { networks: external, extras: { networks, aliases } = {} } = released.spec;
  const moved = {
    ...rest,
    ...(external && { networks: external }),
    extras: { ...extras, ...(networks && { networks }), ...(aliases && { aliases }) },
  };
  if (isDeepStrictEqual(serviceEndpoints(moved, cluster), serviceEndpoints(spec, cluster))) return [];
  const { service, role, dependsOn = [] } = released;
  return [{ service, role, spec: moved, imageId, count: countOf(own), dependsOn, strategy: STRATEGY }];
}

/** Like a job, these do not run in a rollback: an earlier migration may reject the newer schema. */
async function finishedServices(cluster: Cluster): Promise<ServiceKey[]> {
  const containers = serviceContainers(cluster);
  const ids = await finishedIds(containers, cluster.engine);
  for (const { id } of halfReplaced(cluster)) ids.delete(id);
  return serviceKeys(containers).filter((key) =>
    containersOf(key, containers).every(({ id }) => ids.has(id)),
  );
}

/** The release that is being replaced may be why a database is unhealthy, so a rollback does not wait for that. */
function awaitingOnlyChanges(workload: Workload, changes: readonly ServiceChange[]): Workload {
  const dependsOn = workload.dependsOn.map(({ service, mustBeHealthy, ...rest }) => ({
    ...rest,
    service,
    mustBeHealthy: mustBeHealthy && changes.some((each) => each.service === service && isDeployed(each)),
  }));
  return { ...workload, dependsOn };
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

/** If an interrupted command has left the cluster in another state, the current release is the one to return to. */
export async function defaultRelease(current: Release, cluster: Cluster): Promise<number | undefined> {
  if (pendingRelease(cluster) === current.number || halfReplaced(cluster).length > 0) return current.number;
  // Earlier versions do not mark all their changes.
  const { differing } = await planRestoration(current, cluster);
  return differing.length === 0 ? current.previous : current.number;
}
