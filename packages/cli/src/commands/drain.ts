import { findNode } from '../cluster/lookup.ts';
import { startCommand } from '../cluster/overview/problem.ts';
import { requireAnyNodes } from '../cluster/unmanaged.ts';
import { displayName, type FoundContainer, isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { drainText } from '../output/drain-text.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, node, readyTimeout } from './options/common-options.ts';
import { flag, required } from './options/options.ts';
import { defineCommand } from './parser/command.ts';

export const drain = defineCommand({
  usage: 'drain <node>',
  summary: 'Take a node out of rotation without stopping it',
  details: [
    'The balancers stop sending new requests to the node, and requests in flight complete. Use this to ' +
      'inspect a node, or before you stop it yourself. A restart puts the node back into rotation.',
    'For a worker (ROLLCALL_PORT=none), draining stops the app and --undo starts it again.',
  ],
  options: {
    node: required(node),
    undo: flag({ description: 'Put the node back into rotation' }),
    'ready-limit': readyTimeout,
    ...clusterOptions,
  },
  examples: [
    ['Stop sending requests to s2', 'rollcall drain s2'],
    ['Put it back into rotation', 'rollcall drain s2 --undo'],
  ],
  locks: true,
  async run(values, host) {
    const { node: nodeName, undo } = values;
    const orchestrator = await openCluster(values, host);
    const container = findNode(await requireAnyNodes(await orchestrator.read()), nodeName);
    requireDrainable(container);
    const title = displayName(container);
    if (undo) {
      await orchestrator.undrain(container, values);
      host.stdout.write(`${title} is in rotation\n`);
    } else host.stdout.write(`${drainText(title, await orchestrator.drain(container))}\n`);
  },
});

function requireDrainable(container: FoundContainer): void {
  const { role, state } = container;
  const node = displayName(container);
  if (role === 'balancer') {
    throw new CliError('USAGE', `${node} is a balancer; only the nodes of a service can be drained`);
  }
  if (isLive(container)) return;
  throw new CliError('NODE_DOWN', `${node} is not running (${state})`, {
    advice: `It receives no requests. Start it with \`${startCommand(container)}\`.`,
  });
}
