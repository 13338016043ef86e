import { serviceChanges } from '../../execute/change.ts';
import { plainContainers } from '../../model/labels.ts';
import type { CheckedPlan } from '../../plan/planning.ts';
import type { Cluster } from '../../state/cluster.ts';
import { History } from '../../state/releases/history.ts';

/** Returns the IDs of the plain containers, such as databases, whose outage a plan would not explain. */
export async function unaffectedIds({ desired, changes }: CheckedPlan, cluster: Cluster): Promise<string[]> {
  // What these stop is not among their service changes.
  if (desired.restore || desired.teardown || desired.unmanaged) return [];
  const changed = serviceChanges(changes);
  // Any container may exit when it loses a database, even if it has no `depends_on`.
  if (changed.some(({ role, action }) => role === 'plain' && action !== 'run')) return [];
  const { current } = await History.read(cluster);
  const dependents = current?.services.filter(({ dependsOn }) => dependsOn?.length) ?? [];
  const affected = [...changed, ...dependents].map(({ service }) => service);
  return plainContainers(cluster)
    .filter(({ service }) => !affected.some((each) => each === service))
    .map(({ id }) => id);
}
