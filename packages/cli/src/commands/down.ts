import { allContainers, type Cluster, readCluster } from '../cluster/cluster.ts';
import { rejectComposeCluster } from '../cluster/compose-guard.ts';
import { otherClusters } from '../cluster/lookup.ts';
import { readOverview } from '../cluster/overview/read-overview.ts';
import { clearPending, pendingRelease } from '../cluster/pending.ts';
import { locateCluster } from '../deploy/app/locate.ts';
import { removeOneOffs } from '../deploy/one-off/remove.ts';
import type { Orchestrator } from '../deploy/orchestrator.ts';
import { removeUnusedHolders } from '../deploy/ports/holders.ts';
import { disconnectApps } from '../deploy/reconcile/sidecars.ts';
import { History } from '../deploy/releases/history.ts';
import { writtenMounts } from '../deploy/risks/data.ts';
import { downRisks, type Teardown } from '../deploy/risks/down.ts';
import {
  externalVolumes,
  type KeptVolume,
  keptVolumesText,
  unusedVolumes,
} from '../deploy/volumes/unused.ts';
import { certificatesVolume } from '../engine/create-options.ts';
import type { Engine, EngineNetwork } from '../engine/engine.ts';
import { didYouMean } from '../model/closest.ts';
import { isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL, plainContainers } from '../model/labels.ts';
import { ipv6NetworkName } from '../model/networks.ts';
import { confirmAt } from './confirm.ts';
import { openClusterAt } from './open-cluster.ts';
import { clusterOptions, serviceName, yes } from './options/common-options.ts';
import { flag } from './options/options.ts';
import { type CommandHost, defineCommand } from './parser/command.ts';

export const down = defineCommand({
  usage: 'down',
  summary: 'Stop and remove a cluster or a service',
  details: [
    'Only the containers and networks that Rollcall created are removed. Containers added with `rollcall add`' +
      ' keep running, your images are kept, and so are volumes unless you pass --volumes. The release history is deleted.',
    'With --service, the command drains and removes the nodes of that service and releases its routes. To ' +
      'keep the routes, use `rollcall scale 0 --service NAME` instead.',
    "On a terminal, you confirm the removal of a remote cluster or of an app from a Compose file, and type the app's name " +
      'to delete volumes. A script gets a warning instead, or fails without --yes if the app has `protect: true`.',
  ],
  options: {
    service: serviceName({ description: 'Remove only this service' }),
    volumes: flag({ description: 'Also delete the named and anonymous volumes of the removed containers' }),
    yes,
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
    const location = await locateCluster({ cluster: values.cluster, files: values.file }, host);
    const orchestrator = await openClusterAt(location, host);
    const found = await orchestrator.read();
    await rejectComposeCluster(found);
    const { name, engine } = found;
    const networks = await ownNetworks(engine, name);
    if (allContainers(found).length === 0 && networks.length === 0 && pendingRelease(found) === undefined) {
      host.stderr.write([`there is no cluster "${name}"`, ...otherClusters(found), ''].join('\n'));
      return;
    }
    const history = await History.read(found);
    const teardown = { service, deletesVolumes: volumes, releases: history.releases.length };
    const risks = downRisks(teardown, found);
    await confirmAt(location, risks, { cluster: found, history, yes: values.yes }, host);
    await recordLeftData(teardown, found, history);
    if (!engine.isLocal) host.progress.print(`Removing ${service ?? name} at ${engine.host}\n`);
    try {
      if (service === undefined) {
        await orchestrator.swarm?.removeTasks(!volumes);
        await removeContainers(await orchestrator.read(), host);
        await history.discard();
        await orchestrator.swarm?.removeKeys(!volumes);
        // This comes last, because the next run finds an interrupted cluster by its network.
        for (const network of networks) await removeNetwork(engine, network);
        host.stdout.write(`${name} is down\n`);
      } else await removeService(service, found, orchestrator, host);
    } finally {
      // This also runs after a failure, because the next run cannot find the volumes of removed containers.
      await settleVolumes(found, volumes, host);
    }
  },
});

async function removeContainers(found: Cluster, host: CommandHost): Promise<void> {
  await removeOneOffs(found, host);
  await stopAll(found, host);
  await disconnectApps(found.containers, found);
  await clearPending(found);
}

/** Lets the next deploy notice that a service does not return to its volumes. */
async function recordLeftData(
  { service: only, deletesVolumes }: Teardown,
  found: Cluster,
  history: History,
): Promise<void> {
  const removed = allContainers(found).filter(
    ({ service, spec }) => spec?.isFromFile && !spec.isJob && (only === undefined || service === only),
  );
  const external = externalVolumes(removed);
  const volumes = removed
    .flatMap(({ service = '', ...container }) =>
      writtenMounts([container]).map((mount) => ({ ...mount, service })),
    )
    .filter(({ type, source }) => type === 'volume' && (!deletesVolumes || external.includes(source)));
  const { app } = history;
  if (volumes.length > 0) await history.setApp({ ...app, left: [...(app.left ?? []), ...volumes] });
}

/** Lists or deletes the volumes of the removed containers. */
async function settleVolumes(found: Cluster, shouldDelete: boolean, { stdout }: CommandHost): Promise<void> {
  const kept: KeptVolume[] = [];
  const before = allContainers(found);
  const external = externalVolumes(before);
  for (const volume of unusedVolumes(before, allContainers(await readCluster(found)))) {
    const { source } = volume;
    if (shouldDelete && !external.includes(source)) {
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

async function removeService(
  service: string,
  found: Cluster,
  orchestrator: Orchestrator,
  host: CommandHost,
): Promise<void> {
  const { name, containers } = found;
  const plain = plainContainers(found).flatMap((each) => each.service ?? []);
  const services = [...(await readOverview(found)).services.map((each) => each.service), ...plain];
  await orchestrator.removeService(
    { service, role: plain.includes(service) ? 'plain' : 'backend' },
    'service removed',
  );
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

/** Balancers stop first, so that requests in flight complete while the nodes still respond. Databases stop last. */
async function stopAll(found: Cluster, { progress }: CommandHost): Promise<void> {
  const { name, engine } = found;
  for (const role of ['balancer', 'backend', 'plain']) {
    const members = allContainers(found).filter((each) => each.role === role);
    if (members.length > 0) progress.waiting(`${members.map(({ node }) => node).join(', ')} to stop`);
    await Promise.all(
      members.map(async ({ id, node }) => {
        await engine.stop(id);
        await engine.remove(id);
        progress.done(node, 'stopped and removed');
      }),
    );
    if (role === 'balancer') await removeUnusedHolders({ name, engine, read: () => readCluster(found) });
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
