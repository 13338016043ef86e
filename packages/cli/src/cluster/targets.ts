/** Finds the containers that a service or node name on the command line refers to, including plain containers. */
import { didYouMean } from '../model/closest.ts';
import { displayName, type FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { newest, type TemplateContainer } from '../model/nodes.ts';
import { allContainers, type Cluster } from './cluster.ts';
import { nodeNamed } from './lookup.ts';

/**
 * Returns the containers of the service with this name, or else the node with this name.
 *
 * @throws CliError `SERVICE_UNKNOWN`
 */
export function findTargets(cluster: Cluster, name: string): [FoundContainer, ...FoundContainer[]] {
  const all = allContainers(cluster);
  const [first = nodeNamed(all, name), ...more] = all.filter(({ service }) => service === name);
  if (first) return [first, ...more];
  const names = targetNames(cluster);
  const problem = `the cluster "${cluster.name}" has no service or node "${name}"${didYouMean(name, names)}`;
  throw new CliError('SERVICE_UNKNOWN', problem, { advice: `Services and nodes: ${names.join(', ')}.` });
}

export function targetNames(cluster: Cluster): string[] {
  const all = allContainers(cluster);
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
 * Returns the newest container of a service, whose image and spec a one-off container gets.
 *
 * @throws CliError `SERVICE_UNKNOWN`, `USAGE`
 */
export function findRunTemplate(cluster: Cluster, name: string): TemplateContainer {
  const targets = findTargets(cluster, name);
  const template = newest(targets.filter(({ service, spec }) => service === name && !spec?.app));
  if (template) return template;
  throw new CliError('USAGE', `${name} is not a service whose containers Rollcall starts`, {
    advice: `To use its running container, run \`rollcall exec ${name} -- COMMAND\`.`,
  });
}
