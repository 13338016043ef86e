/** Finds the containers that a service or node name on the command line refers to, including plain containers. */

import { displayName, type FoundContainer, isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { isAnonymous, type Mount } from '../model/mounts.ts';
import type { TemplateContainer } from '../model/nodes.ts';
import { didYouMean } from '../support/closest.ts';
import { msg, suggest } from '../support/message.ts';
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
 * @param preferredHost the host of the cluster's engine, which needs no further connection
 * @throws CliError `NODE_DOWN`, `SERVICE_UNKNOWN`
 */
export function findRunningTarget(cluster: Cluster, name: string, preferredHost?: string): FoundContainer {
  const targets = findTargets(cluster, name);
  const candidates = targets.filter(({ state }) => state === 'running');
  const running = candidates.find(({ host }) => host === preferredHost) ?? candidates[0];
  if (running) return running;
  const [first] = targets;
  const { service, state, isByHand } = first;
  throw new CliError('NODE_DOWN', `${name} is not running (${state})`, {
    advice:
      service === undefined || isByHand
        ? msg`See ${suggest('ps')}.`
        : msg`To use a new container instead, run ${suggest(`run ${service} -- COMMAND`)}.`,
  });
}

/**
 * Returns the container whose image and spec a one-off container gets. It is the service's oldest, and preferably a
 * running one, because a deploy may have added newer ones that never became ready.
 *
 * @throws CliError `SERVICE_UNKNOWN`, `USAGE`, `VOLUME_IN_USE`
 */
export function findRunTemplate(cluster: Cluster, name: string): TemplateContainer {
  const containers = findTargets(cluster, name).filter(({ service, spec }) => service === name && !spec?.app);
  const execAdvice = msg`To use its running container, run ${suggest(`exec ${name} -- COMMAND`)}.`;
  const [data] = containers.flatMap(mountsInExclusiveUse);
  if (data) {
    const problem = `${name} is running and writes to ${data.path}, where a second container could corrupt its data`;
    throw new CliError('VOLUME_IN_USE', problem, { advice: execAdvice });
  }
  const [template] = containers
    .flatMap((each) => (each.spec ? [{ ...each, spec: each.spec }] : []))
    .sort((a, b) => Number(isLive(b)) - Number(isLive(a)) || a.createdAt.getTime() - b.createdAt.getTime());
  if (template) return template;
  throw new CliError('USAGE', `${name} is not a service whose containers Rollcall starts`, {
    advice: execAdvice,
  });
}

/** A plain container, such as a database, may rely on being the only writer. A one-off gets its own anonymous volumes. */
function mountsInExclusiveUse(container: FoundContainer): Mount[] {
  const { role, state, mounts } = container;
  if (role !== 'plain' || !(isLive(container) || state === 'restarting')) return [];
  return mounts.filter((mount) => mount.isWritable && !isAnonymous(mount));
}
