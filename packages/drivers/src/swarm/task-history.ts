/**
 * Keeps Swarm from deleting old tasks while the manager boots, which can leave a database stopped.
 *
 * A boot gives every slot a new task. If a slot's history is full, Swarm deletes its oldest task, and with it the host's
 * copy of each overlay network that has no container yet (`removeNetworks` in moby's cluster executor). Docker attaches
 * the ordinary containers to those networks at the same time, and tries only once (`RestartSwarmContainers`).
 *
 * So the limit stays above the longest history. It returns to the administrator's value only during an update, in which
 * Swarm then trims the slots that get a new task. A limit for one service would not do, because changing that replaces
 * its tasks.
 */
import { CLUSTER_LABEL } from '@rollcall/deploy';
import type { SwarmApi } from './engine/api.ts';
import type { SwarmSpec, Task } from './engine/objects.ts';
import { slotOf } from './engine/tasks.ts';

/** How many reboots may pass between two commands. Every slot of the Swarm may keep this many more stopped tasks. */
export const SPARE_TASKS = 50;
/** The Swarm has this label while its limit is raised. The value is `OWN/RAISED`. */
const LIMIT_LABEL = 'rollcall.task-history';

/** Returns the spec with the administrator's limit, which is also one that was set after it was raised. */
export function withOwnLimit(spec: SwarmSpec): SwarmSpec {
  const { [LIMIT_LABEL]: label, ...Labels } = spec.Labels ?? {};
  if (label === undefined) return spec;
  const [, own, raised] = /^(\d+)\/(\d+)$/.exec(label) ?? [];
  return withLimit({ ...spec, Labels }, Number(raised) === limitOf(spec) ? Number(own) : limitOf(spec));
}

/** @param tasks those of the whole Swarm */
export function withSpareTasks(current: SwarmSpec, tasks: readonly Task[]): SwarmSpec {
  const spec = withOwnLimit(current);
  const own = limitOf(spec);
  const lengths = new Map<string, number>();
  for (const task of tasks.filter(({ Spec }) => Spec.ContainerSpec?.Labels?.[CLUSTER_LABEL] !== undefined))
    lengths.set(slotOf(task), (lengths.get(slotOf(task)) ?? 0) + 1);
  const raised = Math.max(0, ...lengths.values()) + SPARE_TASKS;
  // Swarm deletes no task if the limit is negative.
  if (own < 0 || own >= raised) return spec;
  return withLimit({ ...spec, Labels: { ...spec.Labels, [LIMIT_LABEL]: `${own}/${raised}` } }, raised);
}

export async function raiseHistoryLimit(api: SwarmApi): Promise<void> {
  const tasks = await api.tasks();
  await api.updateSwarm((spec) => withSpareTasks(spec, tasks));
}

export async function resetHistoryLimit(api: SwarmApi): Promise<void> {
  await api.updateSwarm(withOwnLimit);
}

const limitOf = ({ Orchestration }: SwarmSpec) => Orchestration?.TaskHistoryRetentionLimit ?? 0;

function withLimit(spec: SwarmSpec, TaskHistoryRetentionLimit: number): SwarmSpec {
  return { ...spec, Orchestration: { ...spec.Orchestration, TaskHistoryRetentionLimit } };
}
