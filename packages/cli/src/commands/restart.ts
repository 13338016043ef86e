import type { Cluster } from '../cluster/cluster.ts';
import { requireBalancer, requireCluster } from '../cluster/lookup.ts';
import { findTargets } from '../cluster/targets.ts';
import { planRestart } from '../deploy/restart/plan.ts';
import { type FoundContainer, isLive, isPlaceholder, isScalable, liveBalancers } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, rolloutOptions, target } from './options/common-options.ts';
import { defineCommand } from './parser/command.ts';
import { downtimeWarning } from './upgrade.ts';

export const restart = defineCommand({
  usage: 'restart [target]',
  summary: 'Restart nodes with zero downtime',
  details: [
    'Each running node is replaced by a new one with the same image, settings and release, as in ' +
      '`rollcall deploy`. Files outside volumes are lost.',
    'Balancers and plain containers, such as a database, restart only when you name them. They stop before ' +
      'they start again, so they are unavailable in the meantime.',
  ],
  options: {
    target: target({ description: 'Name of a service or a node; omit it to restart all services' }),
    ...rolloutOptions,
    ...clusterOptions,
  },
  examples: [
    ['Restart the nodes of all services', 'rollcall restart'],
    ['Restart one service', 'rollcall restart web'],
    ['Restart one node', 'rollcall restart s2'],
  ],
  locks: true,
  async run(values, host) {
    const pacing = { atATime: values['at-a-time'], order: values.order };
    const orchestrator = await openCluster(values, host);
    const found = await requireCluster(await orchestrator.read());
    const targets = selectTargets(found, values.target);
    if (targets.some(isScalable)) requireBalancer(found);
    const balancerSteps = planRestart(liveBalancers(targets), found.containers, pacing);
    const downtime = downtimeWarning(balancerSteps, liveBalancers(found.containers));
    if (downtime !== undefined) host.progress.warn(downtime);
    await orchestrator.restart(targets, found, { ...values, ...pacing });
    host.stdout.write(`${values.target ?? found.name} was restarted\n`);
  },
});

/**
 * A node that the user has stopped is only selected by its own name.
 *
 * @throws CliError `NODE_DOWN`, `SERVICE_UNKNOWN`, `USAGE`
 */
function selectTargets(cluster: Cluster, name: string | undefined): FoundContainer[] {
  const candidates = name === undefined ? cluster.containers.filter(isScalable) : findTargets(cluster, name);
  const app = candidates.find(({ spec }) => spec?.app)?.spec?.app;
  if (app) {
    throw new CliError('USAGE', `${name} includes the container ${app.name}, which Rollcall did not start`, {
      advice: `Restart it with \`docker restart ${app.name}\`, then run \`rollcall add ${app.name}\`.`,
    });
  }
  if (candidates.some(({ spec }) => spec?.isJob)) {
    throw new CliError('USAGE', `${name} is a job, which runs to completion during a deploy`, {
      advice: `To run it now, use \`rollcall run ${name} -- COMMAND\`.`,
    });
  }
  const isNamed = (each: FoundContainer) => each.node === name || each.role === 'plain';
  const targets = candidates.filter(
    (each) => isLive(each) || each.state === 'restarting' || (isNamed(each) && !isPlaceholder(each)),
  );
  if (targets.length > 0) return targets;
  throw new CliError(
    'NODE_DOWN',
    `${name ?? `the cluster "${cluster.name}"`} has no running node to restart`,
    {
      advice: 'See `rollcall ps`.',
    },
  );
}
