import { isScalable, requireBalancer, requireCluster } from '@rollcall/deploy';
import { rejectMissingService } from '@rollcall/deploy/internal';
import { restartingDependents, selectTargets } from '../desired/restart-targets.ts';
import { clusterOptions, dryRun, rolloutOptions, target, yes } from '../options/common-options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const restart = defineCommand({
  usage: 'restart [target]',
  summary: 'Restart nodes with zero downtime',
  details: [
    'Each running node is replaced by a new one with the same image, settings and release, as in ' +
      '`rollcall deploy`. It starts without the files that the old one has written outside its volumes.',
    'Balancers and plain containers, such as a database, restart only when you name them. A plain container ' +
      'stops before it starts again, so it is unavailable in the meantime.',
  ],
  options: {
    target: target({ description: 'Name of a service or a node; omit it to restart all services' }),
    ...rolloutOptions,
    'dry-run': dryRun,
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Restart the nodes of all services', 'rollcall restart'],
    ['Restart one service', 'rollcall restart web'],
    ['Restart one node', 'rollcall restart s2'],
  ],
  locks: true,
  async run(values, host) {
    const strategy = { atATime: values['at-a-time'], order: values.order };
    const driver = await openCluster(values, host);
    const found = await requireCluster(await driver.read());
    if (values.target !== undefined) await rejectMissingService(found, values.target);
    const targets = selectTargets(found, values.target);
    if (targets.some(isScalable)) requireBalancer(found);
    const dependents = await restartingDependents(found, values.target);
    const desired = {
      restart: { containers: targets, dependents, strategy },
      coversApp: values.target === undefined,
    };
    if (!(await change({ driver, cluster: found, desired }, values, host))) return;
    host.stdout.write(`${values.target ?? found.name} was restarted\n`);
  },
});
