/** Builds the specs of the Swarm services that run a cluster's nodes. */

import {
  balancerName,
  CLUSTER_LABEL,
  type DesiredContainer,
  differences,
  type HostPort,
  type Spec,
  type Strategy,
  specInLabels,
  WATCH_SECONDS,
  type Workload,
} from '@rollcall/deploy';
import { portHolderOptions } from '../docker/balancer-ports.ts';
import { createOptions } from '../docker/create-options.ts';
import type { LogConfig } from '../docker/log-config.ts';
import type { SwarmContext } from './context.ts';
import type { SwarmState } from './engine/api.ts';
import {
  NS_PER_SECOND,
  type Service,
  type ServiceSpec,
  type TaskTemplate,
  type UpdateConfig,
} from './engine/objects.ts';
import { excludedHosts, withPlacement } from './engine/placement.ts';
import { endpointPorts, holderTemplate, nodeTemplate } from './engine/task-template.ts';
import { IMAGE_LABEL, labelOf } from './engine/tasks.ts';
import type { NodeImage } from './image-delivery.ts';
import { taskSecrets } from './keys.ts';
import { isActive, swarmServiceName } from './model.ts';

/** The name of the balancers' service, and the prefix of their names. */
export const BALANCERS = balancerName(0);

export function findService({ services }: SwarmState, cluster: string, service: string): Service | undefined {
  return services.find(({ Spec }) => Spec.Name === swarmServiceName(cluster, service));
}

/** The spec of a service's nodes; undefined for a port holder. */
export function nodeSpec({ TaskTemplate }: ServiceSpec): Spec | undefined {
  return specInLabels(TaskTemplate.ContainerSpec.Labels ?? {});
}

export function isUpToDate(service: Service | undefined, desired: NodeImage): service is Service {
  if (!service) return false;
  const imageId = labelOf(service.Spec.TaskTemplate, IMAGE_LABEL) ?? '';
  return differences({ spec: nodeSpec(service.Spec), imageId }, desired).length === 0;
}

export async function appService(
  desired: Workload,
  state: SwarmState,
  context: SwarmContext,
): Promise<ServiceSpec> {
  const { service, count, spec, keepsOutdated, strategy = {} } = desired;
  const imageId = await context.imageOf(desired);
  const current = findService(state, context.name, service);
  const keeps = current && (keepsOutdated || isUpToDate(current, { spec, imageId }));
  const container = { node: service, role: 'backend', spec, imageId } as const;
  const TaskTemplate = keeps
    ? current.Spec.TaskTemplate
    : (await buildTemplate(container, state, context)).template;
  const Mode = { Replicated: { Replicas: count } };
  const next = { ...serviceBase(context.name, service), TaskTemplate, Mode };
  return placed(paced(next, strategy, context.watchMs), current, state, context);
}

/** A balancer's state outlives its task in a volume, so a successor on the same host knows the services without nodes. */
export async function balancerService(
  desired: NodeImage,
  state: SwarmState,
  context: SwarmContext,
): Promise<ServiceSpec> {
  const { name } = context;
  const container = { ...desired, node: BALANCERS, role: 'balancer' } as const;
  const volume = await stateVolume(context);
  const { template, ports } = await buildTemplate(container, state, context, [`${volume}:/nodes`]);
  // Only one task can publish a UDP port, which no holder can pass on.
  const pace = ports.length > 0 ? ({ Parallelism: 1, Order: 'stop-first' } as const) : ALL_AT_ONCE;
  const spec: ServiceSpec = {
    ...serviceBase(name, BALANCERS, ports),
    TaskTemplate: template,
    Mode: { Global: {} },
    ...updateConfigs(pace),
  };
  return withPlacement(spec, name, []);
}

export const portService = ({ port }: HostPort) => `${BALANCERS}_${port}`;

export function portHolderService(
  cluster: string,
  port: HostPort,
  image: string,
  log: LogConfig,
): ServiceSpec {
  const options = portHolderOptions(cluster, port, log);
  const base = serviceBase(cluster, portService(port), endpointPorts(options.HostConfig.PortBindings));
  return withPlacement(
    { ...base, TaskTemplate: holderTemplate(options, image), Mode: { Global: {} } },
    cluster,
    [],
  );
}

/** With the network's ID, a later cluster of the same name does not find what a host that was down has kept. */
export async function stateVolume({ name, engine }: SwarmContext): Promise<string> {
  return `rollcall.nodes.${name}.${(await engine.network(name))?.id.slice(0, 8)}`;
}

export function serviceBase(cluster: string, service: string, ports: readonly object[] = []) {
  return {
    Name: swarmServiceName(cluster, service),
    Labels: { [CLUSTER_LABEL]: cluster },
    // Names must resolve to the tasks, not to a virtual IP.
    EndpointSpec: { Mode: 'dnsrr', Ports: ports },
  } as const;
}

const ALL_AT_ONCE = { Parallelism: 0, Order: 'start-first' } as const;

/**
 * Swarm stops a task as soon as its successor is healthy. So by default, half of the old tasks keep serving until the
 * first new ones have been watched.
 */
export function paced(spec: ServiceSpec, { atATime, order }: Strategy, watchMs: number): ServiceSpec {
  const { updateParallelism } = nodeSpec(spec)?.extras ?? {};
  const Order = order ?? 'start-first';
  const half = Math.ceil((spec.Mode.Replicated?.Replicas ?? 0) / 2);
  const Parallelism = atATime ?? updateParallelism ?? (Order === 'stop-first' ? 1 : watchMs > 0 ? half : 0);
  return { ...spec, ...updateConfigs({ Parallelism, Order, Delay: (watchMs / 1000) * NS_PER_SECOND }) };
}

/** Swarm rolls back by itself if a task fails, so an update also finishes without the CLI. */
export function updateConfigs(pace: Pick<UpdateConfig, 'Parallelism' | 'Order' | 'Delay'>) {
  return {
    UpdateConfig: { ...pace, FailureAction: 'rollback', Monitor: WATCH_SECONDS * NS_PER_SECOND },
    RollbackConfig: {
      Parallelism: pace.Order === 'start-first' ? 0 : 1,
      Order: pace.Order,
      FailureAction: 'continue',
    },
  } as const;
}

/** Keeps a service off the hosts that are drained or lack its image. */
export function placed(
  spec: ServiceSpec,
  current: Service | undefined,
  { hosts }: SwarmState,
  { name, images }: SwarmContext,
): ServiceSpec {
  const { Image } = spec.TaskTemplate.ContainerSpec;
  const hadImage = (id: string) =>
    current?.Spec.TaskTemplate.ContainerSpec.Image === Image && !excludedHosts(current.Spec).includes(id);
  const excluded = hosts
    .filter(
      (host) => host.isDrained || (host.isMember && !hadImage(host.id) && !images.isAvailable(Image, host)),
    )
    .map(({ id }) => id);
  return withPlacement(spec, name, excluded);
}

async function buildTemplate(
  container: DesiredContainer,
  { hosts }: SwarmState,
  context: SwarmContext,
  volumes: readonly string[] = [],
): Promise<{ template: TaskTemplate; ports: object[] }> {
  const { name: cluster, engine, images } = context;
  const { role, spec } = container;
  const defaults = await engine.defaultsFor(container);
  const options = createOptions(cluster, container, defaults);
  const image = await images.publish(container);
  await images.deliver([image], hosts.filter(isActive));
  // Swarm has no links, so the balancers carry the names of the services.
  const aliases = role === 'balancer' ? (spec.serviceNames ?? []) : [];
  const secrets = await taskSecrets(spec, context);
  return {
    template: nodeTemplate({
      cluster,
      container,
      options,
      image: image.name,
      imageConfig: defaults.image,
      ...secrets,
      volumes,
      aliases,
    }),
    ports: endpointPorts(options.HostConfig.PortBindings),
  };
}
