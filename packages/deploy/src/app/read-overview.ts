import { gatewayProblems } from '../features/gateway/problems.ts';
import { type FoundContainer, isLive } from '../model/container.ts';
import { leavingContainers, plainContainers } from '../model/labels.ts';
import { desiredName, nameHolders, supportsNameHolders } from '../model/name-holders.ts';
import type { Cluster } from '../state/cluster.ts';
import { killedText } from '../state/exits.ts';
import { containerLine, type Overview } from '../state/overview/overview.ts';
import { inspect, readNodes } from '../state/overview/read-nodes.ts';
import { secondWriterProblems } from '../state/overview/second-writer.ts';
import { unfinishedProblems } from '../state/overview/unfinished.ts';
import { pendingRelease } from '../state/pending.ts';
import { msg, suggest } from '../support/message.ts';

export async function readOverview(cluster: Cluster): Promise<Overview> {
  const [nodes, plain, leaving, gateway] = await Promise.all([
    readNodes(cluster),
    Promise.all(plainContainers(cluster).map((each) => inspect(cluster, each))),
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
