/** Presents the tasks of a Swarm as the containers of a cluster. */
import { type ContainerState, containerName, type EngineContainer, instanceLabels } from '@rollcall/deploy';
import type { SwarmState } from './api.ts';
import type { Service, Task, TaskTemplate } from './objects.ts';

/** The part of the node names before the task's ID. Only the services of nodes have this label. */
export const PREFIX_LABEL = 'rollcall.prefix';
/** The ID of the image on the manager. The same image may have another ID on each host. */
export const IMAGE_LABEL = 'rollcall.image';
/** It is new in each template, so it tells the tasks of an update from those before. */
export const REVISION_LABEL = 'rollcall.revision';
/** What messages call a task that is not a node. */
export const TITLE_LABEL = 'rollcall.title';

/** Nodes are named after tasks, because two tasks share a slot during an update. */
export const ID_LENGTH = 6;

export const labelOf = ({ ContainerSpec }: TaskTemplate, label: string) => ContainerSpec.Labels?.[label];

export const revisionOf = (template: TaskTemplate) => labelOf(template, REVISION_LABEL);

/** The templates that services run, and those that Swarm's own rollback would return to. */
export function templatesOf(services: readonly Service[]): TaskTemplate[] {
  return services.flatMap(({ Spec, PreviousSpec = Spec }) => [Spec.TaskTemplate, PreviousSpec.TaskTemplate]);
}

export function nodeName({ ID, Spec }: Task): string {
  return `${labelOf(Spec, PREFIX_LABEL)}-${ID.slice(0, ID_LENGTH)}`;
}

/** The container of a task that is `starting` runs, but has not passed its health check yet. */
export function stateOf({ Status: { State } }: Task): ContainerState {
  if (State === 'starting' || State === 'running') return 'running';
  return ['complete', 'failed', 'rejected', 'shutdown', 'orphaned'].includes(State) ? 'exited' : 'created';
}

export function hasFailed({ Status }: Task): boolean {
  return Status.State === 'failed' || Status.State === 'rejected';
}

/** Such as `pending: no suitable node`. */
export function taskStatus({ Status: { State, Err } }: Task): string {
  return Err ? `${State}: ${Err}` : State;
}

export function isWanted({ DesiredState }: Task): boolean {
  return DesiredState === 'running' || DesiredState === 'ready';
}

/** The tasks that run or are about to. A host that is down keeps reporting the last state of its tasks. */
export function presentTasks({ tasks, hosts }: SwarmState): Task[] {
  const up = new Set(hosts.filter(({ state }) => state !== 'down').map(({ id }) => id));
  return tasks.filter((task) => {
    if (task.NodeID !== undefined && !up.has(task.NodeID)) return false;
    return stateOf(task) === 'running' || (stateOf(task) === 'created' && isWanted(task));
  });
}

/**
 * A task that waits to replace a failed one is represented by that, whose exit code and log explain the wait. A service
 * without replicas has a placeholder.
 */
export function taskContainers(cluster: string, state: SwarmState): EngineContainer[] {
  const newestFirst = state.tasks.toSorted((a, b) => b.CreatedAt.localeCompare(a.CreatedAt));
  const shown = presentTasks(state).map((task) => {
    if (task.DesiredState !== 'ready') return task;
    const previous = newestFirst.find((each) => each !== task && slotOf(each) === slotOf(task));
    return previous && hasFailed(previous) ? previous : task;
  });
  // A host without the image rejects each replacement at once, so such a slot has no present task.
  for (const task of newestFirst.filter((each) => hasFailed(each) && each.DesiredState !== 'remove')) {
    const replicas =
      state.services.find(({ ID }) => ID === task.ServiceID)?.Spec.Mode.Replicated?.Replicas ?? 0;
    const slots = new Set(shown.filter(({ ServiceID }) => ServiceID === task.ServiceID).map(slotOf));
    const isLatest = newestFirst.find((each) => slotOf(each) === slotOf(task)) === task;
    if (isLatest && slots.size < replicas && !slots.has(slotOf(task))) shown.push(task);
  }
  const empty = state.services.filter(({ Spec }) => Spec.Mode.Replicated?.Replicas === 0);
  return [
    ...shown
      .filter(({ Spec }) => labelOf(Spec, PREFIX_LABEL))
      .map((task) => asContainer(cluster, task, state)),
    ...empty.map((service) => asPlaceholder(cluster, service)),
  ];
}

export function asContainer(cluster: string, task: Task, { hosts }: SwarmState): EngineContainer {
  const host = hosts.find(({ id }) => id === task.NodeID)?.name;
  return {
    ...common(cluster, task.Spec, { node: nodeName(task), slot: slotOf(task) }),
    id: task.ID,
    state: stateOf(task),
    createdAt: new Date(task.CreatedAt),
    ...(host !== undefined && { host }),
  };
}

export function asPlaceholder(
  cluster: string,
  { ID, Spec: { TaskTemplate }, UpdatedAt }: Service,
): EngineContainer {
  const node = `${labelOf(TaskTemplate, PREFIX_LABEL)}-0`;
  return {
    ...common(cluster, TaskTemplate, { node, isPlaceholder: true }),
    id: ID,
    state: 'created',
    createdAt: new Date(UpdatedAt),
  };
}

function common(cluster: string, template: TaskTemplate, instance: Parameters<typeof instanceLabels>[0]) {
  return {
    name: containerName(cluster, instance.node),
    imageId: labelOf(template, IMAGE_LABEL) ?? '',
    labels: { ...template.ContainerSpec.Labels, ...instanceLabels(instance) },
    networks: [cluster],
    published: [],
    mounts: [],
  };
}

function slotOf({ ServiceID, Slot, NodeID }: Task): string {
  return `${ServiceID}.${Slot || NodeID}`;
}
