import { findCluster, findModel, requireBalancer } from '../cluster/cluster.ts';
import { currentPrefix } from '../cluster/nodes.ts';
import { workOn } from '../cluster/work.ts';
import { defineCommand } from '../command-line/command.ts';
import { cluster, readyLimit, service } from '../command-line/common-options.ts';
import { required, wholeNumber } from '../command-line/options.ts';
import { reconcile } from '../reconcile/reconcile.ts';
import { counted } from '../terminal/text.ts';

export const scale = defineCommand({
  usage: 'scale <nodes>',
  about: 'add or remove nodes of a service',
  more:
    'New nodes are like the newest one there is. The highest numbers are removed first; they are drained, so no request ' +
    'is lost. With 0, a container that is not started keeps the image, the environment and the volumes of the newest node for the next time. The volumes of removed nodes are kept and listed.',
  options: {
    nodes: required(wholeNumber({ about: 'How many nodes there should be', min: 0, max: 500 })),
    service,
    'ready-limit': readyLimit,
    cluster,
  },
  examples: [
    ['rollcall scale 5', 'five nodes, however many there are now'],
    ['rollcall scale 5 --service shop', 'five of the service shop; all others stay as they are'],
    ['rollcall scale 0', 'none: the balancers answer 503'],
  ],
  changes: true,
  async run({ nodes: count, service, cluster: name, ...limits }, host) {
    const found = await findCluster(await host.connect(), name);
    requireBalancer(found);
    const { spec, imageId } = findModel(found, service);
    const prefix = currentPrefix(found.containers, service);
    const desired = { service, count, prefix, spec, imageId, replace: false, atATime: 1 };
    const steps = await reconcile({ services: [desired] }, await workOn(found, host, limits));
    const done = steps.length === 0 ? 'has' : 'now has';
    host.stdout.write(`${name} ${done} ${counted(count, `${service} node`)}\n`);
  },
});
