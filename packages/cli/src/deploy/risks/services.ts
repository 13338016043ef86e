/** The risks of bringing services to new specs, whichever command does it. */
import type { Cluster } from '../../cluster/cluster.ts';
import type { Spec } from '../../model/container.ts';
import { isAnonymous, type Mount } from '../../model/mounts.ts';
import { containersOf, type ServiceTarget, serviceContainers } from '../converge/target.ts';
import type { ServiceData } from '../releases/app-record.ts';
import { type DataChange, hiddenData, mountName, plannedMounts, sharedData, writtenMounts } from './data.ts';
import { type Risk, riskyChanges } from './risk.ts';

type Target = Pick<ServiceTarget, 'service' | 'role' | 'spec' | 'count'>;

export interface DataOptions {
  /** Returns the VOLUME paths of an image that the cluster's engine may not have yet; undefined if they are unknown. */
  readonly imageVolumes?: (spec: Spec) => readonly string[] | undefined;
  /** The services that are replaced with --renew-anon-volumes. */
  readonly renewed?: readonly string[];
  /** The data of services that `rollcall down` has removed. */
  readonly left?: ServiceData;
}

export async function dataRisks(
  targets: readonly Target[],
  cluster: Cluster,
  options: DataOptions = {},
): Promise<Risk[]> {
  const lasting = targets.filter(({ role, count, spec }) => !spec.isJob && (count > 0 || role === 'backend'));
  const changes = await Promise.all(lasting.map((each) => readDataChange(each, cluster, options)));
  const plain = changes.filter((_, index) => lasting[index]?.role === 'plain');
  return riskyChanges([...changes.flatMap(hiddenData), ...sharedData(plain)]);
}

async function readDataChange(target: Target, cluster: Cluster, options: DataOptions): Promise<DataChange> {
  const { service, role, spec } = target;
  const { engine } = cluster;
  // A plain container may become nodes, or the reverse.
  const old = serviceContainers(cluster).filter((each) => each.service === service);
  const before =
    old.length > 0 ? writtenMounts(old) : (options.left ?? []).filter((each) => each.service === service);
  // --renew-anon-volumes is meant for the assets of nodes, but it also applies to a database that is replaced.
  const inherits =
    containersOf(target, old).length > 0 && !(options.renewed?.includes(service) && role === 'plain');
  if (before.length === 0) return { service, before, after: plannedMounts(spec, []), inherits, empty: [] };
  const declared = options.imageVolumes ? options.imageVolumes(spec) : await readImageVolumes(spec, cluster);
  const after = plannedMounts(spec, declared ?? before.filter(isAnonymous).map(({ path }) => path));
  const added = after
    .flatMap(({ source }) => source ?? [])
    .filter((source) => !/[\\/]/.test(source) && !before.some((each) => each.source === source));
  const exists = await Promise.all(added.map((name) => engine.volumes.exists(name)));
  return { service, before, after, inherits, empty: added.filter((_, index) => !exists[index]) };
}

async function readImageVolumes({ image }: Spec, { engine }: Cluster): Promise<string[] | undefined> {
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
