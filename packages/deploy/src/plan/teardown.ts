/** Plans `rollcall down`. */

import { allContainers, type Cluster } from '../cluster/cluster.ts';
import { killedText } from '../cluster/exits.ts';
import { clearPending } from '../cluster/pending.ts';
import type { DeployContext } from '../context.ts';
import type { EngineNetwork } from '../engine/engine.ts';
import { runPreStop } from '../execute/container-hooks.ts';
import { removeAllHolders } from '../execute/holders.ts';
import { disconnectApps, removeUnusedNetwork } from '../execute/networks.ts';
import { all } from '../model/async.ts';
import { type FoundContainer, isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { isLeaving, leavingContainers } from '../model/labels.ts';
import { abbreviate, counted } from '../model/message.ts';
import { DEFINITION_LABEL } from '../model/network-settings.ts';
import { oneOffContainers } from '../model/one-off.ts';
import { removeCopies } from '../releases/copies.ts';
import type { History } from '../releases/history.ts';
import { writtenMounts } from '../risks/data.ts';
import { externalVolumes, type KeptVolume, unusedVolumes } from '../volumes/unused.ts';
import { otherChange } from './changes.ts';
import type { Scheduler } from './scheduler.ts';
import { call, type Step } from './steps.ts';

export interface Teardown {
  readonly cluster: Cluster;
  readonly history: History;
  readonly networks: readonly EngineNetwork[];
  /** Undefined for the whole cluster. */
  readonly service: string | undefined;
  readonly deletesVolumes: boolean;
  /** Receives each volume of the removed containers, even after a failure. */
  report(volume: KeptVolume, outcome: 'kept' | 'deleted' | 'in use'): void;
}

/** Balancers stop first, so that requests in flight complete while the nodes still respond. Databases stop last. */
const STOP_ORDER = ['balancer', 'backend', 'plain'] as const;

/** @param serviceRemoval the steps that remove `teardown.service` */
export function planTeardown(
  teardown: Teardown,
  serviceRemoval: readonly Step[],
  scheduler: Scheduler | undefined,
): Step {
  const steps = teardown.service === undefined ? clusterRemoval(teardown, scheduler) : serviceRemoval;
  const doomed = teardown.deletesVolumes ? vacatedVolumes(teardown).map(({ source }) => source) : [];
  return {
    changes: [
      ...steps.flatMap(({ changes = [] }) => changes),
      ...doomed.map((source) => otherChange('delete', `the volume ${source}`)),
    ],
    operations: [
      call('record left data', () => recordLeftData(teardown)),
      { do: 'together', branches: [steps] },
    ],
    // The next run could not find the volumes of the containers that this one has removed.
    always: [call('settle volumes', (context) => settleVolumes(teardown, doomed, context))],
  };
}

export function removedBy({ cluster, service }: Teardown): FoundContainer[] {
  return allContainers(cluster).filter((each) => service === undefined || each.service === service);
}

/** The volumes that only the removed containers mount, except for those that the user manages. */
export function vacatedVolumes(teardown: Teardown): KeptVolume[] {
  const [before, removed] = [allContainers(teardown.cluster), removedBy(teardown)];
  const staying = before.filter(({ id }) => !removed.some((each) => each.id === id));
  const external = externalVolumes(before);
  return unusedVolumes(removed, staying).filter(({ source }) => !external.includes(source));
}

function clusterRemoval(
  { cluster, history, networks, deletesVolumes }: Teardown,
  scheduler: Scheduler | undefined,
): Step[] {
  const { first = [], last = [] } = scheduler?.teardown(!deletesVolumes) ?? {};
  const oneOffs = oneOffContainers(cluster.name, cluster.all).map(({ id, name }) => ({ id, node: name }));
  const containers = [...allContainers(cluster), ...leavingContainers(cluster)];
  const releases = history.releases.length;
  return [
    ...first,
    {
      changes: oneOffs.map(({ node }) => otherChange('remove', node, 'one-off container')),
      operations: [call('remove one-offs', (context) => stopAndRemove(oneOffs, context))],
    },
    ...STOP_ORDER.map((role) => roleRemoval(role, containers, scheduler)),
    {
      changes: releases > 0 ? [otherChange('delete', 'history', counted(releases, 'release'))] : [],
      operations: [
        call('clear pending', clearPending),
        call('remove copies', (context) => removeAllCopies(deletesVolumes, context)),
        call('discard history', () => history.discard()),
      ],
    },
    ...last,
    // This comes last, because the next run finds an interrupted cluster by its network.
    ...networks.map((network) => ({
      changes: [otherChange('remove', network.name, 'network')],
      operations: [
        call('remove network', (context) =>
          (DEFINITION_LABEL in network.labels ? removeUnusedNetwork : removeNetwork)(network, context),
        ),
      ],
    })),
  ];
}

function roleRemoval(
  role: FoundContainer['role'],
  containers: readonly FoundContainer[],
  scheduler: Scheduler | undefined,
): Step {
  const members = containers.filter((each) => each.role === role);
  const own = members.filter((each) => !scheduler?.owns(each));
  const nodesOf = (service: string) =>
    members.filter((each) => each.service === service).map(({ node }) => node);
  const services = new Set(members.flatMap(({ service }) => service ?? []));
  return {
    changes:
      role === 'balancer'
        ? members.map(({ node }) => otherChange('remove', node, role))
        : [...services].map((service) => otherChange('remove', service, abbreviate(nodesOf(service)))),
    operations: [call('remove containers', (context) => stopAndRemove(own, context))],
    cleanup: [
      role === 'balancer'
        ? call('remove holders', removeAllHolders)
        : call('disconnect apps', (context) => disconnectApps(own, context)),
    ],
  };
}

/** Unlike the `remove` operation, this keeps no logs: they would be discarded with the history. */
async function stopAndRemove(
  containers: readonly (FoundContainer | Pick<FoundContainer, 'id' | 'node'>)[],
  context: DeployContext,
): Promise<void> {
  const { engine, progress } = context;
  if (containers.length > 0) progress.waiting(`${containers.map(({ node }) => node).join(', ')} to stop`);
  await all(containers, async (container) => {
    const { id, node } = container;
    if ('role' in container) await runPreStop(container, context);
    await engine.stop(id);
    // A leaving worker belongs to the command that waits for it, which may have removed it by now.
    if ('role' in container && container.role === 'backend' && isLive(container) && !isLeaving(container)) {
      const killed = killedText(container, await engine.life(id));
      if (killed) progress.warn(`${node} ${killed}`);
    }
    await engine.remove(id);
    progress.done(node, 'stopped and removed');
  });
}

async function removeAllCopies(
  deletesData: boolean,
  { name, engine, progress }: DeployContext,
): Promise<void> {
  const volumes = await engine.hostFiles.copies(name);
  if (deletesData) await all(volumes, (volume) => engine.removeVolume(volume));
  else await removeCopies(volumes, engine, progress);
}

/** Lets the next deploy notice that a service does not return to its volumes. */
async function recordLeftData(teardown: Teardown): Promise<void> {
  const { history, deletesVolumes } = teardown;
  const removed = removedBy(teardown).filter(({ spec }) => spec?.isFromFile && !spec.isJob);
  const external = externalVolumes(removed);
  const volumes = removed
    .flatMap(({ service = '', ...container }) =>
      writtenMounts([container]).map((mount) => ({ ...mount, service })),
    )
    .filter(({ type, source }) => type === 'volume' && (!deletesVolumes || external.includes(source)));
  const { app } = history;
  if (volumes.length > 0) await history.setApp({ ...app, left: [...(app.left ?? []), ...volumes] });
}

async function settleVolumes(
  { cluster, report }: Teardown,
  doomed: readonly string[],
  { engine, read }: DeployContext,
): Promise<void> {
  for (const volume of unusedVolumes(allContainers(cluster), allContainers(await read()))) {
    if (!doomed.includes(volume.source)) report(volume, 'kept');
    else report(volume, (await engine.removeVolume(volume.source)) ? 'deleted' : 'in use');
  }
}

/** @throws CliError `NETWORK_IN_USE` */
async function removeNetwork({ id, name }: EngineNetwork, { engine }: DeployContext): Promise<void> {
  const users = await engine.networkUsers(id);
  if (users.length === 0) return await engine.removeNetwork(id);
  throw new CliError('NETWORK_IN_USE', `the network "${name}" is still in use by ${users.join(', ')}`, {
    advice: 'Rollcall only stops containers that it started. Stop the others, then run this command again.',
  });
}
