/** Services that keep data in volumes, and so must not get a second node by accident. */

import { tcpPortOf } from '@rollcall/membership';
import type { Engine } from '../../engine/engine.ts';
import { serviceChanges } from '../../execute/change.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { isReadOnlyVolume, volumeTarget } from '../../model/mounts.ts';
import { serviceNodes } from '../../model/nodes.ts';
import { routesVariable } from '../../model/service-variables.ts';
import type { Cluster } from '../../state/cluster.ts';
import { isSameService, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import type { CheckedPlan } from '../planning.ts';

/** Where the nodes of a service write data. */
export interface Storage {
  /** The paths of writable volumes and directories that all nodes share. */
  readonly shared: readonly string[];
  /** The paths at which each node has an anonymous volume. */
  readonly separate: readonly string[];
  /** The service has a TCP route, as a database does. */
  readonly isTcp: boolean;
}

/** @param imageId the image that the nodes are created from */
export async function readStorage(engine: Engine, spec: Spec, imageId: string): Promise<Storage> {
  const variables = { ...(await engine.imageVariables(imageId)), ...spec.env };
  const routes = spec.routes ?? routesVariable.parse(variables[routesVariable.name] ?? '') ?? [];
  const paths = spec.hasBackupTools ? [] : await engine.imageVolumes(imageId);
  const declared = Object.fromEntries(paths.map((path) => [path, path]));
  const volumes = Object.values({ ...declared, ...spec.volumes }).filter(
    (volume) => !spec.extras?.mountedFiles?.[volume],
  );
  const isAnonymous = (volume: string) => volumeTarget(volume) === volume;
  return {
    shared: volumes.filter((volume) => !isAnonymous(volume) && !isReadOnlyVolume(volume)).map(volumeTarget),
    separate: volumes.filter(isAnonymous),
    isTcp: routes.some((route) => tcpPortOf(route) !== undefined),
  };
}

/** Whether a service looks like a database. It gets one node by default. */
export function isDatabase({ shared, separate, isTcp }: Storage): boolean {
  return isTcp && shared.length + separate.length > 0;
}

/** Warns before a service gets nodes that would put its data at risk. */
export async function storageWarnings(
  { desired, changes }: CheckedPlan,
  { engine, containers }: Cluster,
): Promise<string[]> {
  const starting = serviceChanges(changes).filter(
    ({ role, action, count, countBefore }) =>
      role === 'backend' && count > (action === 'scale' ? Math.max(1, countBefore) : 1),
  );
  const workloads = (desired.workloads ?? []).filter((each) =>
    starting.some((change) => isSameService(change, each)),
  );
  const warnings = await all(workloads, async (workload) => {
    const { service, spec, imageId = spec.image } = workload;
    return (
      storageWarning(workload, await readStorage(engine, spec, imageId), serviceNodes(containers, service)) ??
      []
    );
  });
  return warnings.flat();
}

/**
 * The warning for running this many nodes; undefined when their data is not at risk, or they already run that way.
 *
 * @param existing the nodes that the service has now
 */
function storageWarning(
  { service, count, spec }: Pick<Workload, 'service' | 'count' | 'spec'>,
  storage: Storage,
  existing: readonly FoundContainer[],
): string | undefined {
  const { shared, separate, isTcp } = storage;
  const mounted = existing.flatMap(({ mounts }) => mounts.map(({ path }) => path));
  const isAsBefore =
    count <= existing.length && [...shared, ...separate].every((path) => mounted.includes(path));
  if (isAsBefore && !isTcp) return undefined;
  const nodes = `the ${count} nodes of ${service}`;
  const advice = 'Run one node unless the app is built for that.';
  if (isTcp && shared.length > 0) {
    // `sharedData` marks a new writer as a risk, unless the TCP route comes from the image.
    if (spec.routes && !isAsBefore) return undefined;
    return `${nodes} all write to ${shared.join(', ')}, which corrupts most databases. ${advice}`;
  }
  if (separate.length === 0) return undefined;
  return `${nodes} each have their own volume at ${separate.join(', ')}, so clients see different data. ${advice}`;
}
