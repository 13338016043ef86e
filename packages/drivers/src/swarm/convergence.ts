/** Compares the tasks of a service with its spec. */
import type { SwarmState } from './engine/api.ts';
import type { ServiceSpec, Task } from './engine/objects.ts';
import { excludedHosts } from './engine/placement.ts';
import { hasFailed, isWanted, presentTasks, revisionOf } from './engine/tasks.ts';
import { isActive } from './model.ts';

export interface TaskConvergence {
  /** The tasks that match the spec and are meant to run. */
  readonly fresh: readonly Task[];
  /** The tasks that still have to stop. */
  readonly stale: readonly Task[];
  /** The tasks with the spec's template that have failed. */
  readonly failed: readonly Task[];
  /** The service has another template, such as after a rollback by Swarm, or it is gone. */
  readonly isSuperseded: boolean;
  /** Swarm has yet to choose which of the fresh tasks a smaller service loses. */
  readonly hasSurplus: boolean;
  readonly isDone: boolean;
}

export function convergenceOf(spec: ServiceSpec, state: SwarmState): TaskConvergence {
  const service = state.services.find(({ Spec }) => Spec.Name === spec.Name);
  const revision = revisionOf(spec.TaskTemplate);
  const hasRevision = ({ Spec }: Task) => revisionOf(Spec) === revision;
  const excluded = excludedHosts(spec);
  const active = state.hosts.filter(isActive).map(({ id }) => id);
  // Swarm leaves the task of a global service on a paused host as it is.
  const present = presentTasks(state).filter(
    ({ ServiceID, NodeID = '' }) =>
      ServiceID === service?.ID && (!spec.Mode.Global || active.includes(NodeID)),
  );
  const fresh = present.filter(
    (task) => hasRevision(task) && isWanted(task) && !excluded.includes(task.NodeID ?? ''),
  );
  const stale = present.filter((task) => !fresh.includes(task));
  const count = spec.Mode.Replicated?.Replicas ?? active.length;
  const running = fresh.filter(({ Status }) => Status.State === 'running');
  return {
    fresh,
    stale,
    failed: state.tasks.filter((task) => hasRevision(task) && hasFailed(task)),
    isSuperseded: !service || revisionOf(service.Spec.TaskTemplate) !== revision,
    hasSurplus: fresh.length > count,
    isDone: stale.length === 0 && running.length === fresh.length && running.length === count,
  };
}
