/** Decides whether calls by name use name holders, or the links that balancers of earlier versions need. */

import type { DesiredContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { nameHolders, supportsNameHolders, tooOldForNames } from '../model/name-holders.ts';
import { newestBalancer } from '../model/nodes.ts';
import { ownName } from '../model/own-images.ts';
import { callingHolders, servesNames } from '../model/service-names.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { Cluster } from '../state/cluster.ts';
import { msg, suggest } from '../support/message.ts';

/**
 * Drops the links to the balancers from the specs, including those of earlier releases, if the balancers can use name
 * holders. Such a link would hide the holder.
 *
 * @throws CliError `IMAGE_UNFIT`
 */
export async function withNameSupport(desired: DesiredApp, cluster: Cluster): Promise<DesiredApp> {
  const balancer = desired.balancers?.[0] ?? newestBalancer(cluster.containers);
  if (!desired.workloads || !balancer || !servesNames(balancer.spec.env)) return desired;
  if (!(await isSupported(balancer, cluster))) {
    if (nameHolders(cluster).length > 0) throw tooOldForNames(balancer.spec.image);
    // A link only works in a network that the balancers have joined.
    const apart = desired.workloads.find(({ spec }) =>
      spec.extras?.networks?.some(({ definition }) => definition),
    );
    if (!apart) return desired;
    throw new CliError(
      'IMAGE_UNFIT',
      `the balancers are too old for the custom networks of ${apart.service}`,
      {
        advice: msg`Run ${suggest('upgrade')} first. If the balancers have a custom image, rebuild it before that.`,
      },
    );
  }
  const workloads = desired.workloads.map((each) => ({ ...each, spec: callingHolders(each.spec) }));
  return { ...desired, workloads, holdsNames: true };
}

async function isSupported(
  { spec, imageId }: Pick<DesiredContainer, 'spec' | 'imageId'>,
  { engine, all }: Cluster,
): Promise<boolean> {
  const isRunning = all.some((each) => each.imageId === imageId && supportsNameHolders(each.labels));
  if (imageId ? isRunning : ownName(spec.image) !== undefined) return true;
  const image = await engine.finishedImage(imageId || spec.image);
  // An image that is still to be pulled is checked when the first holder starts.
  return image ? supportsNameHolders(image.config.Labels) : !imageId;
}
