import { type Cluster, readCluster } from '../cluster/cluster.ts';
import { rejectComposeCluster } from '../cluster/compose-guard.ts';
import { otherClusters } from '../cluster/lookup.ts';
import { readOverview } from '../cluster/overview/overview.ts';
import { createContext } from '../deploy/context.ts';
import { removeOneOffs } from '../deploy/one-off/remove.ts';
import { forgetService } from '../deploy/reconcile/forget-service.ts';
import { remove } from '../deploy/reconcile/lifecycle.ts';
import { disconnectApps } from '../deploy/reconcile/sidecars.ts';
import { type KeptVolume, keptVolumesText, unusedVolumes } from '../deploy/volumes/unused.ts';
import { certificatesVolume } from '../engine/create-options.ts';
import type { Engine, EngineNetwork } from '../engine/engine.ts';
import { didYouMean } from '../model/closest.ts';
import { isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import { ipv6NetworkName } from '../model/networks.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, serviceName } from './options/common-options.ts';
import { flag } from './options/options.ts';
import { type CommandHost, defineCommand } from './parser/command.ts';

/** Balancers remember a killed node, and therefore its service, for about 30 s. */
const FORGET_TIMEOUT_SECONDS = 90;

export const down = defineCommand({
  usage: 'down',
  summary: 'Stop and remove a cluster or a service',
  details: [
    'Only the containers and networks that Rollcall created are removed. Containers added with `rollcall add`' +
      ' keep running, your images are kept, and so are volumes unless you pass --volumes.',
    'With --service, the command drains and removes the nodes of that service and releases its routes. To ' +
      'keep the routes, use `rollcall scale 0 --service NAME` instead.',
  ],
  options: {
    service: serviceName({ description: 'Remove only this service' }),
    volumes: flag({ description: 'Also delete the named and anonymous volumes of the removed containers' }),
    ...clusterOptions,
  },
  examples: [
    ['Remove the cluster and keep its volumes', 'rollcall down'],
    ['Remove one service', 'rollcall down --service shop'],
    ['Remove a service and delete its data', 'rollcall down --service db --volumes'],
  ],
  locks: true,
  async run(values, host) {
    const { service, volumes } = values;
    const found = await (await openCluster(values, host)).read();
    await rejectComposeCluster(found);
    const { name, engine, containers } = found;
    const networks = await ownNetworks(engine, name);
    if (containers.length === 0 && networks.length === 0) {
      host.stderr.write([`there is no cluster "${name}"`, ...otherClusters(found), ''].join('\n'));
      return;
    }
    try {
      if (service === undefined) await removeCluster(found, networks, host);
      else await removeService(service, found, host);
    } finally {
      // This also runs after a failure, because the next run cannot find the volumes of removed containers.
      await settleVolumes(found, volumes, host);
    }
  },
});

async function removeCluster(
  found: Cluster,
  networks: readonly EngineNetwork[],
  host: CommandHost,
): Promise<void> {
  const { name, engine, containers } = found;
  await removeOneOffs(found, host);
  await stopAll(found, host);
  await disconnectApps(containers, found);
  for (const network of networks) await removeNetwork(engine, network);
  host.stdout.write(`${name} is down\n`);
}

/** Lists or deletes the volumes of the removed containers. */
async function settleVolumes(found: Cluster, shouldDelete: boolean, { stdout }: CommandHost): Promise<void> {
  const kept: KeptVolume[] = [];
  for (const volume of unusedVolumes(found.containers, (await readCluster(found)).containers)) {
    const { source } = volume;
    if (shouldDelete) {
      const isGone = await found.engine.removeVolume(source);
      stdout.write(
        isGone ? `deleted the volume ${source}\n` : `kept the volume ${source}: another container uses it\n`,
      );
    } else if (source === certificatesVolume(found.name)) {
      // A CA issues only a few certificates per host and week.
      stdout.write(
        `Certificates are kept in the volume ${source}. To delete them, run \`docker volume rm ${source}\`.\n`,
      );
    } else kept.push(volume);
  }
  stdout.write(keptVolumesText(kept));
}

async function removeService(service: string, found: Cluster, host: CommandHost): Promise<void> {
  const { name, containers } = found;
  const services = (await readOverview(found)).services.map((each) => each.service);
  const own = containers.filter((each) => each.service === service);
  const context = await createContext(found, host, { 'ready-limit': FORGET_TIMEOUT_SECONDS });
  await Promise.all(own.map((each) => remove(each, 'service removed', context)));
  await disconnectApps(own, found);
  context.progress.waiting(`the balancers to release the routes of ${service}`);
  await forgetService(service, context);
  context.progress.end();
  for (const { node } of containers.filter((each) => each.role === 'balancer' && !isLive(each))) {
    host.progress.warn(
      `${node} is not running and may keep the routes of ${service}. Run this again once it is up.`,
    );
  }
  if (services.includes(service)) {
    host.stdout.write(`the service ${service} is down\n`);
    return;
  }
  const problem = `the cluster "${name}" has no service "${service}"${didYouMean(service, services)}`;
  host.stderr.write(`${problem}\n${services.length > 0 ? `Services: ${services.join(', ')}.\n` : ''}`);
}

async function ownNetworks(engine: Engine, cluster: string): Promise<EngineNetwork[]> {
  const found = await Promise.all([ipv6NetworkName(cluster), cluster].map((name) => engine.network(name)));
  return found.flatMap((network) => (network?.labels[CLUSTER_LABEL] === cluster ? [network] : []));
}

/** Balancers stop first, so that requests in flight complete while the nodes still respond. */
async function stopAll({ containers, engine }: Cluster, { progress }: CommandHost): Promise<void> {
  for (const role of ['balancer', 'backend']) {
    const members = containers.filter((each) => each.role === role);
    if (members.length > 0) progress.waiting(`${members.map(({ node }) => node).join(', ')} to stop`);
    await Promise.all(
      members.map(async ({ id, node }) => {
        await engine.stop(id);
        await engine.remove(id);
        progress.done(node, 'stopped and removed');
      }),
    );
  }
}

async function removeNetwork(engine: Engine, { id, name }: EngineNetwork): Promise<void> {
  const users = await engine.networkUsers(id);
  if (users.length > 0) {
    const problem = `the network "${name}" is still in use by ${users.join(', ')}`;
    throw new CliError('NETWORK_IN_USE', problem, {
      advice: 'Rollcall only stops containers that it started. Stop the others, then run this command again.',
    });
  }
  await engine.removeNetwork(id);
}
