import { gatewayProblems } from '../../gateway/problems.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { leavingContainers, plainContainers } from '../../model/labels.ts';
import { msg, suggest } from '../../model/message.ts';
import { desiredName, nameHolders, supportsNameHolders } from '../../model/name-holders.ts';
import type { Cluster } from '../cluster.ts';
import { killedText } from '../exits.ts';
import { readStatus } from '../node-status.ts';
import { pendingRelease } from '../pending.ts';
import { buildOverview, containerLine, type Overview, sharedNodeNames } from './overview.ts';
import { describeProblem, healthProblem } from './problem.ts';
import { secondWriterProblems } from './second-writer.ts';
import { isLeftStopped, unfinishedProblems } from './unfinished.ts';
import { isUntroubled } from './untroubled.ts';

export async function readOverview(cluster: Cluster): Promise<Overview> {
  const [nodes, plain, leaving, gateway] = await Promise.all([
    readNodes(cluster),
    Promise.all(plainContainers(cluster).map((each) => observe(cluster, each))),
    Promise.all(leavingContainers(cluster).map((each) => observeLeaving(cluster, each))),
    gatewayProblems(cluster),
  ]);
  const problems = [...plain, ...leaving].flatMap(({ container: { node }, problem }) =>
    problem === undefined ? [] : [{ node, problem }],
  );
  return {
    ...nodes,
    ...(plain.length > 0 && { plain: plain.map(plainLine) }),
    ...(leaving.length > 0 && { leaving: leaving.map(plainLine) }),
    problems: [
      ...secondWriterProblems(cluster),
      ...unfinishedProblems(cluster),
      ...gateway,
      ...nameProblems(cluster),
      ...nodes.problems,
      ...problems,
    ],
  };
}

/** A node with links is from before the holders. An unfinished deploy is reported by itself. */
function nameProblems(cluster: Cluster): Overview['problems'] {
  const { name, containers, all } = cluster;
  if (pendingRelease(cluster) !== undefined || !all.some(({ labels }) => supportsNameHolders(labels)))
    return [];
  const named = containers.flatMap(
    ({ spec }) => (spec && !spec.serviceNames && desiredName(spec, name)?.service) || [],
  );
  const running = nameHolders(cluster).filter(({ state }) => state === 'running');
  const problem = msg`its name holder is not running, so other services cannot call it; run ${suggest('deploy')}`;
  return [...new Set(named)]
    .filter((service) => !running.some((each) => each.service === service))
    .map((node) => ({ node, problem }));
}

function plainLine({ container, exitCode }: { container: FoundContainer; exitCode?: number | undefined }) {
  const { node, service = node } = container;
  return { node, service, container: containerLine(container, exitCode) };
}

/** A leaving worker is meant to exit, so its only problem can be a killed job. */
async function observeLeaving({ engine }: Cluster, container: FoundContainer) {
  const life = isLive(container) ? undefined : await engine.life(container.id);
  const killed = life && killedText(container, life);
  return { container, exitCode: life?.exitCode, problem: killed && `it ${killed}` };
}

async function readNodes(cluster: Cluster): Promise<Overview> {
  const { name, engine, containers } = cluster;
  // Only the instance ID in a status shows which of several containers with one node name a balancer uses.
  const shared = sharedNodeNames(containers);
  const untroubled = new Set<string>();
  const reading = containers.map(async (each) => {
    if (shared.has(each.node) || !(await isUntroubled(engine, each))) return [await observe(cluster, each)];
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
async function observe(cluster: Cluster, container: FoundContainer) {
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
