/** Finds the containers that a service or node name on the command line refers to, including plain containers. */
import { didYouMean } from '../model/closest.ts';
import { displayName, type FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { plainContainers } from '../model/labels.ts';
import type { TemplateContainer } from '../model/nodes.ts';
import type { Cluster } from './cluster.ts';
import { findTemplate, nodeNamed } from './lookup.ts';

/**
 * Returns the containers of the service with this name, or else the node with this name.
 *
 * @throws CliError `SERVICE_UNKNOWN`
 */
export function findTargets(cluster: Cluster, name: string): [FoundContainer, ...FoundContainer[]] {
  const all = [...cluster.containers, ...plainContainers(cluster)];
  const [first = nodeNamed(all, name), ...more] = all.filter(({ service }) => service === name);
  if (first) return [first, ...more];
  const names = targetNames(cluster);
  const problem = `the cluster "${cluster.name}" has no service or node "${name}"${didYouMean(name, names)}`;
  throw new CliError('SERVICE_UNKNOWN', problem, { advice: `Services and nodes: ${names.join(', ')}.` });
}

export function targetNames(cluster: Cluster): string[] {
  const all = [...cluster.containers, ...plainContainers(cluster)];
  return [...new Set([...all.flatMap(({ service }) => service ?? []), ...all.map(displayName)])];
}

/**
 * Returns the first running container that `findTargets` finds.
 *
 * @throws CliError `NODE_DOWN`, `SERVICE_UNKNOWN`
 */
export function findRunningTarget(cluster: Cluster, name: string): FoundContainer {
  const targets = findTargets(cluster, name);
  const running = targets.find(({ state }) => state === 'running');
  if (running) return running;
  const [first] = targets;
  const { service, state, isByHand } = first;
  throw new CliError('NODE_DOWN', `${name} is not running (${state})`, {
    advice:
      service === undefined || isByHand
        ? 'See `rollcall ps`.'
        : `To use a new container instead, run \`rollcall run ${service} -- COMMAND\`.`,
  });
}

/**
 * Returns the container whose spec a one-off container of a service gets.
 *
 * @throws CliError `SERVICE_UNKNOWN`
 */
export function findRunTemplate(cluster: Cluster, service: string): TemplateContainer {
  const plain = plainContainers(cluster).find((each) => each.service === service);
  return plain?.spec ? { ...plain, spec: plain.spec } : findTemplate(cluster, service);
}
