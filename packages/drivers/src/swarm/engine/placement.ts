/**
 * Where the tasks of a service may run. Swarm stops a task at once when its host no longer meets a constraint, but
 * replaces it start-first when the constraint changes. So hosts are excluded by ID, and not by a label.
 */
import { memberLabel } from '../model.ts';
import type { ServiceSpec } from './objects.ts';

const EXCLUSION = 'node.id!=';

/** Tasks on the remaining hosts keep running when only this changes. */
export function withPlacement(spec: ServiceSpec, cluster: string, excluded: readonly string[]): ServiceSpec {
  const Constraints = [`node.labels.${memberLabel(cluster)}==true`, ...excluded.map((id) => EXCLUSION + id)];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints } } };
}

/** @returns their IDs */
export function excludedHosts({ TaskTemplate }: ServiceSpec): string[] {
  const constraints = TaskTemplate.Placement?.Constraints ?? [];
  return constraints.filter((each) => each.startsWith(EXCLUSION)).map((each) => each.slice(EXCLUSION.length));
}

/**
 * How many tasks have to move until no host has two more than another.
 *
 * @param counts the number of tasks on each eligible host
 */
export function misplacedTasks(counts: readonly number[]): number {
  const sum = (values: readonly number[]) => values.reduce((total, value) => total + Math.max(0, value), 0);
  const mean = sum(counts) / counts.length;
  const surplus = sum(counts.map((count) => count - Math.ceil(mean)));
  return Math.max(surplus, sum(counts.map((count) => Math.floor(mean) - count)));
}
