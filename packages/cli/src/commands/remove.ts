import { CliError, findNode, msg, requireCluster, suggest } from '@rollcall/deploy';
import { clusterOptions, dryRun, node } from '../options/common-options.ts';
import { required } from '../options/options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const remove = defineCommand({
  usage: 'remove <node>',
  summary: 'Remove an added container from the cluster',
  details: [
    "The container's sidecar is drained and removed, so no request is lost. The container itself keeps " +
      'running, as it did before `rollcall add`.',
  ],
  options: { node: required(node), 'dry-run': dryRun, ...clusterOptions },
  examples: [['Stop sending requests to the container shop', 'rollcall remove shop']],
  locks: true,
  async run(values, host) {
    const { node } = values;
    const driver = await openCluster(values, host);
    const found = await requireCluster(await driver.read());
    const sidecar = findNode(found, node);
    const app = sidecar.spec?.app;
    if (!app) {
      throw new CliError('USAGE', `${node} was not added with \`rollcall add\``, {
        advice: msg`Use ${suggest('scale N')} to remove nodes, or ${suggest('up --balancers N')} to remove balancers.`,
      });
    }
    const desired = { traffic: { removed: sidecar } };
    if (!(await change({ driver, cluster: found, desired }, values, host))) return;
    host.stdout.write(`${node} was removed from the cluster; the container ${app.name} is unchanged\n`);
  },
});
