/** Decides which port holders and name holders of a cluster start, and which are removed. */

import { type DesiredContainer, type FoundContainer, type HostPort, portsOf } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CliError } from '../model/errors.ts';
import { lendsPorts } from '../model/gateway.ts';
import { nameHolders, supportsNameHolders, tooOldForNames } from '../model/name-holders.ts';
import { STAND_IN } from '../model/names.ts';
import { newestBalancer } from '../model/nodes.ts';
import { addressOf, type PortHolder, portHolders } from '../model/port-holders.ts';
import type { Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import { exclusively } from '../state/context.ts';
import { all } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';
import { sharedAddresses } from './gateway/read.ts';
import { ensureHelper, portHolder, removeHelpers } from './helpers.ts';

type Context = Pick<DeployContext, 'name' | 'engine' | 'read' | 'lockServer'>;

/**
 * Plans the holders for a balancer that is about to start. Holders that have one of its ports in any other way are removed.
 * A stand-in disturbs nothing that serves clients, and gets the remaining ports when its successor starts.
 */
export function planHolders(
  { node, spec, heldPorts, closedPorts = [] }: FoundContainer,
  holders: readonly PortHolder[],
  containers: readonly EngineContainer[],
): { remove: PortHolder[]; create: HostPort[] } {
  const isFree = ({ port }: HostPort) =>
    !containers.some(({ published }) => published.some((each) => each.port === port));
  const create = closedPorts.filter((port) => node !== STAND_IN || isFree(port));
  const ports = spec?.published && node !== STAND_IN ? portsOf(spec.published) : [];
  const own = ports.filter((port) => !heldPorts?.some((held) => held.port === port));
  const needed = [...create.map(({ port }) => port), ...own];
  return { remove: holders.filter(({ port }) => needed.includes(port)), create };
}

/** Makes the ports of a balancer available to it. @throws CliError `PORT_TAKEN` */
export async function openPorts(id: string, context: Context): Promise<void> {
  const { name } = context;
  const cluster = await context.read();
  const balancer = cluster.containers.find((each) => each.id === id);
  if (!balancer?.spec) return;
  const { node, role, spec, imageId } = balancer;
  const closedPorts = await unshared(balancer.closedPorts ?? [], cluster);
  const { remove, create } = planHolders(
    { ...balancer, closedPorts },
    portHolders(name, cluster.all),
    cluster.all,
  );
  await removeHelpers(remove, context);
  await all(create, (port) =>
    ensureHelper(portHolder(port, { node, role, spec, imageId }), undefined, context),
  );
}

/** Removes the holders whose ports no balancer has any more. */
export async function removeUnusedHolders(context: Context): Promise<void> {
  const cluster = await context.read();
  const used = cluster.containers.flatMap(({ heldPorts = [] }) => heldPorts.map(addressOf));
  const unused = portHolders(cluster.name, cluster.all).filter((holder) => !used.includes(addressOf(holder)));
  await removePortHolders(unused, { ...context, ...cluster });
}

/** For a cluster whose balancers are gone. */
export async function removeAllHolders(context: Context): Promise<void> {
  const cluster = await context.read();
  await removePortHolders(portHolders(cluster.name, cluster.all), { ...context, ...cluster });
  await removeHelpers(nameHolders(cluster), context);
}

/** Keeps those that a gateway uses. Without the lock, it could miss one that another app has just added. */
async function removePortHolders(holders: readonly PortHolder[], context: Context & Cluster): Promise<void> {
  const remove = async (cluster: Cluster) => removeHelpers(await unshared(holders, cluster), cluster);
  await (holders.length > 0 && lendsPorts(context) ? exclusively(context, remove) : remove(context));
}

async function unshared<Port extends HostPort>(ports: readonly Port[], cluster: Cluster): Promise<Port[]> {
  const shared = ports.length > 0 ? await sharedAddresses(cluster) : [];
  return ports.filter((port) => !shared.includes(addressOf(port)));
}

/** The balancer whose image new name holders run. @throws CliError `IMAGE_UNFIT`, `NODE_DOWN` */
export async function holderModel({ engine, read }: Context): Promise<DesiredContainer> {
  const balancer = newestBalancer((await read()).containers);
  if (!balancer)
    throw new CliError('NODE_DOWN', 'the cluster has no balancer', {
      advice: msg`Run ${suggest('deploy')}.`,
    });
  const { node, role, spec, imageId } = balancer;
  const image = await engine.finishedImage(imageId);
  if (image && !supportsNameHolders(image.config.Labels)) throw tooOldForNames(spec.image);
  return { node, role, spec, imageId };
}
