import { locateCluster } from '@rollcall/app-file';
import {
  counted,
  DEFAULT_SERVICE,
  findTemplate,
  History,
  MAX_NODES,
  msg,
  nodeRisks,
  requireBalancer,
  requireCluster,
  suggest,
  type Text,
  type Workload,
} from '@rollcall/deploy';
import { clusterOptions, dryRun, readyTimeout, serviceName, yes } from '../options/common-options.ts';
import { integer, required } from '../options/options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { guardAt } from './confirm.ts';
import { openClusterAt } from './open-cluster.ts';

export const scale = defineCommand({
  usage: 'scale <nodes>',
  summary: 'Change the number of nodes of a service',
  details: [
    'New nodes are copies of the newest node. Scaling down first removes nodes that serve no requests, ' +
      'then drains those with the highest numbers; on several hosts, Swarm chooses. ' +
      "Their volumes are kept. At 0 nodes, a stopped placeholder container keeps the service's image, " +
      'environment and volumes, and requests wait for a new node before they get status 503.',
    'If a Compose file defines the service, the next `rollcall deploy` restores the number of nodes in that file.',
  ],
  options: {
    nodes: required(integer({ description: 'Number of nodes', min: 0, max: MAX_NODES, hint: serviceHint })),
    service: serviceName({ description: 'Service to scale', fallback: DEFAULT_SERVICE }),
    'ready-limit': readyTimeout,
    'dry-run': dryRun,
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Run five nodes', 'rollcall scale 5'],
    ['Scale another service', 'rollcall scale 5 --service shop'],
    ['Stop all nodes', 'rollcall scale 0'],
  ],
  locks: true,
  async run(values, host) {
    const { nodes: count, service } = values;
    const location = await locateCluster(values, host);
    const driver = await openClusterAt(location, host);
    const found = await requireCluster(await driver.read());
    requireBalancer(found);
    const { spec, imageId } = findTemplate(found, service);
    const workload: Workload = {
      service,
      role: 'backend',
      count,
      spec,
      imageId,
      dependsOn: [],
      keepsOutdated: true,
    };
    const guard = guardAt(location, await History.read(found), () => nodeRisks([workload], found, values));
    const outcome = await change(
      { driver, cluster: found, desired: { workloads: [workload] }, ...guard },
      values,
      host,
    );
    if (!outcome) return;
    const verb = outcome.isChanged ? 'now has' : 'has';
    host.stdout.write(`${found.name} ${verb} ${counted(count, `${service} node`)}\n`);
    if (spec.isFromFile) {
      host.progress.warn(
        msg`a Compose file defines ${service}, so the next ${suggest('deploy')} uses the number of nodes in that file (deploy.replicas).`,
      );
    }
  },
});

/** Other tools take `scale web 3` or `scale web=3`. */
function serviceHint(text: string): Text | undefined {
  const [, service, count = 'NODES'] = /^([a-z][\w.-]*)(?:=(\d+))?$/i.exec(text) ?? [];
  return service && msg`To scale a service, run ${suggest(`scale ${count} --service ${service}`)}.`;
}
