import { locateCluster } from '@rollcall/app-file';
import { clusterOptions, dryRun, serviceName, yes } from '../options/common-options.ts';
import { flag } from '../options/options.ts';
import { defineCommand } from './command.ts';
import { openClusterAt } from './open-cluster.ts';
import { removeCluster } from './remove-cluster.ts';
import { removePreview } from './remove-previews.ts';

export const down = defineCommand({
  usage: 'down',
  summary: 'Stop and remove a cluster or a service',
  details: [
    'Only the containers and networks that Rollcall created are removed. Containers added with `rollcall add`' +
      ' keep running, your images are kept, and so are your volumes unless you pass --volumes. The releases, ' +
      'the logs of removed containers and the history of `rollcall stats` are deleted.',
    'The files that containers have written outside their volumes stay in `rollcall files`, unless you pass --volumes. Those of tasks on a Swarm are deleted.',
    'With --service, the command drains and removes the nodes of that service and releases its routes. To ' +
      'keep the routes, use `rollcall scale 0 --service NAME` instead.',
    'With --preview, the command removes that preview, and always deletes its volumes.',
    "On a terminal, you confirm the removal of a remote cluster or of an app from a Compose file, and type the app's name " +
      'to delete volumes. A script gets a warning instead, or fails without --yes if the app has `protect: true`.',
  ],
  options: {
    service: serviceName({ description: 'Remove only this service' }),
    volumes: flag({ description: 'Also delete the named and anonymous volumes of the removed containers' }),
    'dry-run': dryRun,
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Remove the cluster and keep its volumes', 'rollcall down'],
    ['Remove one service', 'rollcall down --service shop'],
    ['Remove a service and delete its data', 'rollcall down --service db --volumes'],
    ['Remove a preview and its data', 'rollcall down --preview pr-42'],
  ],
  locks: true,
  async run(values, host) {
    const location = await locateCluster(values, host);
    const driver = await openClusterAt(location, host);
    if (location.preview && values.service === undefined) await removePreview(driver, location, values, host);
    else await removeCluster(driver, location, values, host);
  },
});
