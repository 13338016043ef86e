/** The risks of bringing services to new specs, whichever command does it. */

import { tcpPortOf } from '@rollcall/membership';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { isAnonymous, type Mount } from '../../model/mounts.ts';
import { type Risk, riskyChanges } from '../../model/risk.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { RolloutOptions } from '../../state/context.ts';
import type { ServiceData } from '../../state/releases/app-record.ts';
import { containersOf, serviceContainers, type Workload } from '../../state/workload.ts';
import { countOf } from '../changes.ts';
import { type DataChange, hiddenData, mountName, plannedMounts, sharedData, writtenMounts } from './data.ts';

type Target = Pick<Workload, 'service' | 'role' | 'spec' | 'count'> & Partial<Pick<Workload, 'imageId'>>;

export interface DataOptions {
  /** Returns the VOLUME paths of an image that the cluster's engine may not have yet; undefined if they are unknown. */
  readonly imageVolumes?: (spec: Spec) => readonly string[] | undefined;
  /** The services that are replaced with --renew-anon-volumes. */
  readonly renewed?: readonly string[];
  /** The data of services that `rollcall down` has removed. */
  readonly left?: ServiceData;
}

/** The risks of a command that specifies nodes by its options. */
export async function nodeRisks(
  services: readonly Target[],
  cluster: Cluster,
  options: RolloutOptions,
): Promise<Risk[]> {
  const renewed = options['renew-anon-volumes'] ? services.map(({ service }) => service) : [];
  return await dataRisks(services, cluster, { renewed });
}

/** The risks of a successor that Compose has already created, together with its volumes. */
export function successorRisks(
  service: string,
  old: readonly FoundContainer[],
  { mounts }: Pick<FoundContainer, 'mounts'>,
): Risk[] {
  const after = mounts.map((mount) => ({ ...mount, source: isAnonymous(mount) ? undefined : mount.source }));
  return riskyChanges(hiddenData({ service, before: writtenMounts(old), after, inherits: true, empty: [] }));
}

export async function dataRisks(
  targets: readonly Target[],
  cluster: Cluster,
  options: DataOptions = {},
): Promise<Risk[]> {
  const lasting = targets.filter(
    ({ role, count, spec }) => !spec.isJob && !spec.isBuiltIn && (count > 0 || role === 'backend'),
  );
  const containers = serviceContainers(cluster);
  const reading = lasting.map(async (target) => {
    const { service, spec } = target;
    // A plain container may become nodes, or the reverse.
    const old = containers.filter((each) => each.service === service);
    const before = old.length > 0 ? writtenMounts(old) : leftData(target, targets, options.left ?? []);
    // --renew-anon-volumes is meant for the assets of nodes, but it also applies to a database that is replaced.
    const isRenewed = mayBeDatabase(target) && options.renewed?.includes(service);
    const inherits = containersOf(target, old).length > 0 && !isRenewed;
    const planned = await readPlannedMounts(target, before, cluster, options);
    return { ...target, ...planned, before, inherits, image: spec.image, countBefore: countOf(old) };
  });
  const changes = await Promise.all(reading);
  return riskyChanges([...changes.flatMap(hiddenData), ...sharedData(changes.filter(mayBeDatabase))]);
}

export function mayBeDatabase({ role, spec: { routes = [] } }: Target): boolean {
  return role === 'plain' || routes.some((route) => tcpPortOf(route) !== undefined);
}

/** The service may have been renamed since `rollcall down`. */
function leftData({ service, spec }: Target, targets: readonly Target[], left: ServiceData): Mount[] {
  const own = left.filter((each) => each.service === service);
  if (own.length > 0) return own;
  return left.filter(
    (old) => spec.volumes?.[old.path] && !targets.some((each) => each.service === old.service),
  );
}

async function readPlannedMounts(
  { spec, imageId }: Target,
  before: readonly Mount[],
  cluster: Cluster,
  { imageVolumes }: DataOptions,
): Promise<Pick<DataChange, 'after' | 'empty'>> {
  if (before.length === 0) return { after: plannedMounts(spec, []), empty: [] };
  // The name may have moved to another build.
  const declared = imageVolumes ? imageVolumes(spec) : await readImageVolumes(imageId ?? spec.image, cluster);
  const after = plannedMounts(spec, declared ?? before.filter(isAnonymous).map(({ path }) => path));
  const added = after
    .flatMap(({ source }) => source ?? [])
    .filter((source) => !/[\\/]/.test(source) && !before.some((each) => each.source === source));
  const exists = await Promise.all(added.map((name) => cluster.engine.volumes.exists(name)));
  return { after, empty: added.filter((_, index) => !exists[index]) };
}

async function readImageVolumes(image: string, { engine }: Cluster): Promise<string[] | undefined> {
  const found = await engine.finishedImage(image);
  return found && Object.keys(found.config.Volumes ?? {});
}

/** The data of a removed service that none of the remaining ones mounts. */
export function abandonedMounts(service: string, remaining: readonly Target[], cluster: Cluster): Mount[] {
  const used = remaining
    .filter(({ count }) => count > 0)
    .flatMap(({ spec }) => plannedMounts(spec, []).map(({ source }) => source));
  const own = serviceContainers(cluster).filter((each) => each.service === service);
  return writtenMounts(own).filter(({ source }) => !used.includes(source));
}

export function removalText(service: string, why: string, abandoned: readonly Mount[]): string {
  const data = abandoned.length > 0 ? `, and leaves ${abandoned.map(mountName).join(' and ')} unused` : '';
  return `${service} is removed because ${why}${data}`;
}
