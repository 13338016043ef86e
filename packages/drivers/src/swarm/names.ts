/** Runs a name holder for each service on every host, where it passes its sockets to that host's balancer. */

import { createHash } from 'node:crypto';
import { all, asNameHolder, type DesiredName, holderModel, type NameHolder } from '@rollcall/deploy';
import { nameHolderOptions } from '../docker/balancer-ports.ts';
import type { SwarmContext } from './context.ts';
import type { SwarmState } from './engine/api.ts';
import { withPlacement } from './engine/placement.ts';
import { holderTemplate } from './engine/task-template.ts';
import { ensureHelperServices } from './helpers.ts';
import { swarmServiceName } from './model.ts';
import { BALANCERS, findService, serviceBase } from './services.ts';

/** A service's spec only has the IDs of its networks. */
const NETWORKS_LABEL = 'rollcall.name-networks';
const MAX_NAME_LENGTH = 63;

/** Their IDs are the names of Swarm services. */
export function swarmNameHolders({ services }: SwarmState): NameHolder[] {
  return services.flatMap(({ Spec }) => {
    const labels = Spec.TaskTemplate.ContainerSpec.Labels ?? {};
    const networks = labels[NETWORKS_LABEL]?.split(',') ?? [];
    return asNameHolder({ id: Spec.Name, state: 'running', networks, labels }) ?? [];
  });
}

export async function holdNames(names: readonly DesiredName[], context: SwarmContext): Promise<void> {
  const { name: cluster, engine, images } = context;
  const balancer = await holderModel(context);
  const [before, { log }] = await Promise.all([engine.lastState(), engine.defaultsFor(balancer)]);
  const image =
    findService(before, cluster, BALANCERS)?.Spec.TaskTemplate.ContainerSpec.Image ??
    (await images.publish(balancer)).name;
  const specs = await all(names, async (name) => {
    const service = holderService(cluster, name.service);
    const options = nameHolderOptions(cluster, name, log);
    const Labels = {
      ...options.Labels,
      [NETWORKS_LABEL]: name.endpoints.map(({ network }) => network).join(),
    };
    // A task cannot join a network that only the manager has.
    const joined = await all(name.endpoints, async ({ network, aliases }) =>
      network === cluster || (await engine.network(network))?.definition?.driver === 'overlay'
        ? [{ Target: network, Aliases: aliases }]
        : [],
    );
    const TaskTemplate = { ...holderTemplate({ ...options, Labels }, image), Networks: joined.flat() };
    return withPlacement(
      { ...serviceBase(cluster, service), TaskTemplate, Mode: { Global: {} } },
      cluster,
      [],
    );
  });
  await ensureHelperServices(specs, before, context);
}

function holderService(cluster: string, service: string): string {
  const readable = `${BALANCERS}_name_${service}`;
  if (swarmServiceName(cluster, readable).length <= MAX_NAME_LENGTH) return readable;
  return `${BALANCERS}_name_${createHash('sha256').update(service).digest('hex').slice(0, 8)}`;
}
