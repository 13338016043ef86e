import { type FoundContainer, isLive } from '../../model/container.ts';
import type { Cluster } from '../cluster.ts';
import { readStatus } from '../node-status.ts';
import { buildOverview, type Overview, sharedNodeNames } from './overview.ts';
import { describeProblem, healthProblem } from './problem.ts';
import { isLeftStopped } from './unfinished.ts';
import { isUntroubled } from './untroubled.ts';

export async function readNodes(cluster: Cluster): Promise<Overview> {
  const { name, engine, containers } = cluster;
  // Only the instance ID in a status shows which of several containers with one node name a balancer uses.
  const shared = sharedNodeNames(containers);
  const untroubled = new Set<string>();
  const reading = containers.map(async (each) => {
    if (shared.has(each.node) || !(await isUntroubled(engine, each))) return [await inspect(cluster, each)];
    untroubled.add(each.id);
    return [];
  });
  const observed = (await Promise.all(reading)).flat();
  const live = observed.filter(({ container }) => isLive(container));
  return buildOverview(name, {
    containers,
    untroubled,
    exitCodes: new Map(observed.map(({ container, exitCode }) => [container.id, exitCode])),
    statuses: new Map(live.map(({ container, status }) => [container.id, status])),
    problems: new Map(observed.map(({ container, problem }) => [container.id, problem])),
  });
}

/** Inspects a container at most once, so that its exit code and its problem describe the same moment. */
export async function inspect(cluster: Cluster, container: FoundContainer) {
  const { engine } = cluster;
  const { id, role, state } = container;
  if (role === 'plain' && state === 'running')
    return { container, problem: await healthProblem(engine, container) };
  const status = role !== 'plain' && isLive(container) ? await readStatus(engine, container) : undefined;
  const life = isLive(container) || state === 'created' ? undefined : await engine.life(id);
  const problem = isLeftStopped(container, cluster)
    ? undefined
    : await describeProblem(engine, container, status, life);
  return { container, status, exitCode: life?.exitCode, problem };
}
