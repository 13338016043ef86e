/** The hosts of a Swarm as `ps` reports them. */

import { type FoundContainer, liveBalancers, type MachineLine, msg, suggest } from '@rollcall/deploy';
import { excludedHosts } from './engine/placement.ts';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import { linkProblem } from './links.ts';
import type { SwarmHost } from './model.ts';
import { versionProblems } from './versions.ts';

export async function readHostLines(
  engine: SwarmEngine,
  containers: readonly FoundContainer[],
): Promise<MachineLine[]> {
  const [{ hosts, services }, { encrypted = false }] = await Promise.all([
    engine.lastState(),
    engine.settings(),
  ]);
  const excluded = services.flatMap(({ Spec }) => excludedHosts(Spec));
  const balancerOn = (host: SwarmHost | undefined) =>
    liveBalancers(containers).find((each) => each.host === host?.name);
  const hasRelay = balancerOn(hosts.find(({ id }) => id === engine.managerId)) !== undefined;
  const findProblem = async (host: SwarmHost) => {
    if (host.state === 'down') return 'it is down, or cannot reach the manager on TCP port 2377';
    if (host.state === 'unavailable')
      return `run \`docker node update --availability active ${host.name}\` to use it`;
    if (!host.isMember) return msg`run ${suggest('deploy')} to use it`;
    const balancer = balancerOn(host);
    if (!balancer)
      return msg`its balancer is not running; if it has missed a deploy, run ${suggest('deploy')}`;
    const link = hasRelay ? await linkProblem(engine, balancer, encrypted) : undefined;
    const hasMissedDeploy = excluded.includes(host.id) && !host.isDrained;
    return (
      link ?? (hasMissedDeploy ? msg`it has missed a deploy; run ${suggest('deploy')} to use it again` : [])
    );
  };
  return await Promise.all(
    hosts.map(async (host) => ({
      name: host.name,
      address: host.address,
      engineVersion: host.engineVersion,
      state: shownState(host),
      isManager: host.id === engine.managerId,
      problems: [await findProblem(host), versionProblems(host, encrypted)].flat(),
    })),
  );
}

function shownState({ state, isMember, isDrained }: SwarmHost): MachineLine['state'] {
  if (state !== 'ready') return state;
  return !isMember ? 'new' : isDrained ? 'drained' : state;
}
