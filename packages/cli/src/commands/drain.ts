import {
  allContainers,
  CliError,
  type DrainResult,
  displayName,
  type FoundContainer,
  findNode,
  isLive,
  msg,
  requireAnyNodes,
  startCommand,
  suggest,
  type Text,
} from '@rollcall/deploy';
import { clusterOptions, dryRun, node, readyTimeout, target } from '../options/common-options.ts';
import { flag, type ValuesOf } from '../options/options.ts';
import { drainText } from '../output/drain-text.ts';
import { type ChangeOptions, change } from './change.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const drain = defineCommand({
  usage: 'drain [node]',
  summary: 'Take a node out of rotation, or move the nodes off a host',
  details: [
    'The balancers stop sending new requests to the node, and requests in flight complete. Use this to ' +
      'inspect a node, or before you stop it yourself. A restart puts the node back into rotation.',
    'For a worker (ROLLCALL_PORT=none), draining stops the app and --undo starts it again.',
    'On a Swarm, --host starts new nodes on the other hosts and then removes those of this one. Its balancer keeps serving.',
  ],
  options: {
    node,
    host: target({ description: 'Name of a host to drain instead of a node' }),
    undo: flag({ description: 'Put the node back into rotation, or use the host again' }),
    'ready-limit': readyTimeout,
    'dry-run': dryRun,
    ...clusterOptions,
  },
  examples: [
    ['Stop sending requests to s2', 'rollcall drain s2'],
    ['Put it back into rotation', 'rollcall drain s2 --undo'],
    ['Prepare a host for maintenance', 'rollcall drain --host web2'],
  ],
  locks: true,
  async run(values, host) {
    const { node: nodeName, host: hostName, undo } = values;
    if (hostName !== undefined && nodeName === undefined) return await drainHost(hostName, values, host);
    if (nodeName === undefined) throw new CliError('USAGE', 'NODE is missing');
    if (hostName !== undefined) throw new CliError('USAGE', 'NODE cannot be used with --host');
    const driver = await openCluster(values, host);
    const cluster = await driver.read();
    const container = findNode(await requireAnyNodes(cluster), nodeName);
    requireDrainable(container);
    const title = displayName(container);
    const report = (result: DrainResult) => host.stdout.write(`${drainText(title, result)}\n`);
    const traffic = undo ? { undrained: container } : { drained: { node: container, report } };
    if (!(await change({ driver, cluster, desired: { traffic } }, values, host))) return;
    if (undo) host.stdout.write(`${title} is in rotation\n`);
    else host.stderr.write(host.render(undoHint(title)));
  },
});

async function drainHost(
  name: string,
  values: ValuesOf<typeof clusterOptions> & ChangeOptions & { readonly undo: boolean },
  host: CommandHost,
): Promise<void> {
  const driver = await openCluster(values, host);
  if (!driver.hosts) throw new CliError('USAGE', '--host requires a cluster on several hosts');
  const desired = { drainedHost: { name, isDrained: !values.undo } };
  if (!(await change({ driver, cluster: await driver.read(), desired }, values, host))) return;
  if (values.undo) return void host.stdout.write(`${name} accepts nodes again\n`);
  const remaining = allContainers(await driver.read())
    .filter((each) => each.host?.toLowerCase() === name.toLowerCase() && isLive(each))
    .map(({ node }) => node);
  host.stdout.write(
    `${name} is drained${remaining.length > 0 ? `, and still runs ${remaining.join(', ')}` : ''}\n`,
  );
  host.stderr.write(host.render(undoHint(`--host ${name}`)));
}

function undoHint(target: string): Text {
  return msg`To undo this, run ${suggest(`drain ${target} --undo`)}.\n`;
}

function requireDrainable(container: FoundContainer): void {
  const { role, state } = container;
  const node = displayName(container);
  if (role === 'balancer') {
    throw new CliError('USAGE', `${node} is a balancer; only the nodes of a service can be drained`);
  }
  if (isLive(container)) return;
  throw new CliError('NODE_DOWN', `${node} is not running (${state})`, {
    advice: msg`It receives no requests. Start it with \`${startCommand(container)}\`.`,
  });
}
