/** Presents the other apps and the gateways of a Swarm as containers. */
import { CLUSTER_LABEL, type EngineContainer, findGateways } from '@rollcall/deploy';
import type { SwarmState } from './api.ts';
import { asPlaceholder, IMAGE_LABEL, labelOf, PREFIX_LABEL, REVISION_LABEL } from './tasks.ts';

/**
 * Adds one container for each service of nodes and for each part of a gateway. The manager's own containers would not
 * do: they lack the routes of nodes on other hosts, and those of finished tasks have the routes of earlier releases.
 */
export function withNeighbors(
  local: readonly EngineContainer[],
  { neighbors }: Pick<SwarmState, 'neighbors'>,
): EngineContainer[] {
  const current = local.filter(
    (each) => !(REVISION_LABEL in each.labels) || (each.state === 'running' && !isGatewayPart(each)),
  );
  const nodes = neighbors
    .filter(({ Spec }) => labelOf(Spec.TaskTemplate, PREFIX_LABEL))
    .map((each) => asPlaceholder(each.Spec.Labels[CLUSTER_LABEL] ?? '', each));
  return [...current, ...nodes, ...neighbors.map(asOneContainer).filter(isGatewayPart)];
}

const isGatewayPart = (container: EngineContainer) => findGateways([container]).length > 0;

function asOneContainer({
  ID,
  Spec,
  UpdatedAt,
  isRunning,
}: SwarmState['neighbors'][number]): EngineContainer {
  return {
    id: ID,
    name: Spec.Name,
    imageId: labelOf(Spec.TaskTemplate, IMAGE_LABEL) ?? '',
    labels: Spec.TaskTemplate.ContainerSpec.Labels ?? {},
    state: isRunning ? 'running' : 'created',
    createdAt: new Date(UpdatedAt),
    networks: [],
    published: [],
    mounts: [],
  };
}
