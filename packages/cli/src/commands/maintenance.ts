import { requireBalancer, requireCluster } from '../cluster/lookup.ts';
import { balancerViews, readBalancers } from '../cluster/node-status.ts';
import { serviceLines } from '../cluster/overview/services.ts';
import { liveBalancers } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { msg, suggest } from '../model/message.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, serviceName } from './options/common-options.ts';
import { flag, required } from './options/options.ts';
import { defineCommand } from './parser/command.ts';

/** This program is in every balancer's container. The balancers share the mode with each other. */
const MAINTENANCE = '/opt/rollcall/bin/maintenance';

export const maintenance = defineCommand({
  usage: 'maintenance <service>',
  summary: 'Serve a maintenance page for a service',
  details: [
    'Clients receive status 503 while the nodes keep running, and you can still deploy or scale the service. ' +
      'Maintenance mode lasts until you run the command with --undo. To use a custom ' +
      'page, mount it with `rollcall up --balancer-volume ./pages:/etc/rollcall/pages:ro`.',
  ],
  options: {
    service: required(serviceName({ description: 'Name of the service' })),
    undo: flag({ description: 'Leave maintenance mode' }),
    ...clusterOptions,
  },
  examples: [
    ['Put shop into maintenance mode', 'rollcall maintenance shop'],
    ['Serve it again', 'rollcall maintenance shop --undo'],
  ],
  locks: true,
  async run(values, host) {
    const { service, undo } = values;
    const found = await requireCluster(await (await openCluster(values, host)).read());
    const { name } = found;
    requireBalancer(found);
    const balancers = liveBalancers(found.containers);
    const views = balancerViews(await readBalancers(found.engine, found.containers));
    const services = serviceLines(found.containers, views).map((each) => each.service);
    if (!undo && !services.includes(service)) {
      throw new CliError('SERVICE_UNKNOWN', `the cluster "${name}" has no service "${service}"`, {
        advice: `Services: ${services.join(', ') || 'none'}.`,
      });
    }
    const problems = await Promise.all(
      balancers.map(async ({ id, node }) => {
        const result = await found.engine.exec(id, [MAINTENANCE, undo ? 'off' : 'on', service]);
        return !result || result.exitCode === 0 ? [] : [`${node}: ${result.stderr.trim()}`];
      }),
    );
    const [problem] = problems.flat();
    if (problem !== undefined) {
      throw new CliError('NODE_DOWN', `a balancer could not change the maintenance mode: ${problem}`, {
        advice: problem.includes('the limit of')
          ? 'First take another service out of maintenance mode, with --undo.'
          : msg`Older balancers do not support maintenance mode. Run ${suggest('upgrade')}.`,
      });
    }
    host.stdout.write(undo ? `${service} is out of maintenance\n` : `${service} is in maintenance\n`);
  },
});
