import {
  balancerViews,
  CliError,
  isNamedWorker,
  msg,
  readBalancers,
  requireBalancer,
  requireCluster,
  serviceLines,
  suggest,
} from '@rollcall/deploy';
import { clusterOptions, dryRun, serviceName } from '../options/common-options.ts';
import { flag, required } from '../options/options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const maintenance = defineCommand({
  usage: 'maintenance <service>',
  summary: 'Serve a maintenance page for a service',
  details: [
    'Clients receive status 503 while the nodes keep running, and you can still deploy or scale the service. ' +
      'Workers and scheduled jobs keep running, and can still write to your data. ' +
      'Maintenance mode lasts until you run the command with --undo. To use a custom ' +
      'page, mount it with `rollcall up --balancer-volume ./pages:/etc/rollcall/pages:ro`.',
  ],
  options: {
    service: required(serviceName({ description: 'Name of the service' })),
    undo: flag({ description: 'Leave maintenance mode' }),
    'dry-run': dryRun,
    ...clusterOptions,
  },
  examples: [
    ['Put shop into maintenance mode', 'rollcall maintenance shop'],
    ['Serve it again', 'rollcall maintenance shop --undo'],
  ],
  locks: true,
  async run(values, host) {
    const { service, undo } = values;
    const driver = await openCluster(values, host);
    const found = await requireCluster(await driver.read());
    const { name } = found;
    requireBalancer(found);
    const views = balancerViews(await readBalancers(found.engine, found.containers));
    const services = serviceLines(found.containers, views).map((each) => each.service);
    if (!undo && !services.includes(service)) {
      throw new CliError('SERVICE_UNKNOWN', `the cluster "${name}" has no service "${service}"`, {
        advice: `Services: ${services.join(', ') || 'none'}.`,
      });
    }
    const desired = { traffic: { maintenance: { service, isOn: !undo } } };
    if (!(await change({ driver, cluster: found, desired }, values, host))) return;
    host.stdout.write(undo ? `${service} is out of maintenance\n` : `${service} is in maintenance\n`);
    const writers = found.containers.flatMap(
      ({ spec, state }) =>
        (state === 'running' && spec && !spec.isBuiltIn && isNamedWorker(spec) && spec.service) || [],
    );
    if (!undo && writers.length > 0)
      host.progress.warn(
        msg`workers and jobs keep running, and can still write: ${[...new Set(writers)].join(', ')}. To stop them too, see ${suggest('drain --help')}.`,
      );
  },
});
