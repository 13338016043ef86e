import type { Cluster } from '../../cluster/cluster.ts';
import { withEqualImages } from '../../images/retention/equal-images.ts';
import { msg, suggest } from '../../model/message.ts';
import { serviceNodes } from '../../model/nodes.ts';
import type { Progress } from '../../model/progress.ts';
import { deployer } from '../app/provenance.ts';
import type { ApplyOptions, Orchestrator } from '../orchestrator.ts';
import type { DesiredCluster } from '../reconcile/plan.ts';
import type { History } from './history.ts';
import { isUpToDate, NextRelease } from './record.ts';

/**
 * Like `Orchestrator.apply`, and records a release unless the cluster then runs the current one.
 *
 * @returns whether anything had to change
 */
export async function applyAsRelease(
  desired: DesiredCluster,
  { cluster: found, history }: { readonly cluster: Cluster; readonly history: History },
  orchestrator: Orchestrator,
  options: ApplyOptions,
  progress: Progress,
): Promise<boolean> {
  const containers = await withEqualImages(found.containers, desired.services, found.engine);
  const wanted = desired.services.map((each) => ({ ...each, role: 'backend' as const }));
  const changed = wanted.filter((each) => {
    const nodes = serviceNodes(containers, each.service);
    return nodes.length === 0 || !nodes.every((node) => isUpToDate(node, each));
  });
  for (const { service } of changed.filter(({ spec }) => spec.isFromFile)) {
    progress.warn(
      msg`a Compose file defines ${service}. This change skips its before-deploy, and the next ${suggest('deploy')} reverts it.`,
    );
  }
  const release = await NextRelease.begin({ ...found, containers }, history, wanted);
  const services = wanted.map((each) => ({ ...each, spec: release.stamp(each) }));
  const isChanged = await orchestrator.apply({ ...desired, services }, found, options);
  await release.finish(await orchestrator.read(), { author: deployer() });
  return isChanged;
}
