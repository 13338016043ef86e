/** Plans `rollcall down`. */

import type { EngineNetwork } from '../engine/engine.ts';
import { otherChange } from '../execute/change.ts';
import { removeAllHolders } from '../execute/holders.ts';
import { disconnectApps, removeUnusedNetwork } from '../execute/networks.ts';
import { call, type Step } from '../execute/steps.ts';
import {
  removeAllCopies,
  removeKept,
  removeNetwork,
  removeOneOffs,
  settleVolumes,
} from '../execute/teardown.ts';
import type { FoundContainer } from '../model/container.ts';
import { leavingContainers } from '../model/labels.ts';
import { DEFINITION_LABEL } from '../model/network-settings.ts';
import { ipv6NetworkName } from '../model/networks.ts';
import { oneOffContainers } from '../model/one-off.ts';
import { portHolders } from '../model/port-holders.ts';
import { allContainers } from '../state/cluster.ts';
import { clearPending } from '../state/pending.ts';
import { externalVolumes, type KeptVolume, unusedVolumes } from '../state/volumes/unused.ts';
import { abbreviate, counted } from '../support/message.ts';
import type { Teardown } from './desired.ts';
import type { Planning } from './planning.ts';
import { writtenMounts } from './risks/data.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * @param serviceRemoval the steps that remove `teardown.service`
 * @param departure gives up what the cluster shares with other apps
 */
export function planTeardown(
  teardown: Teardown,
  serviceRemoval: readonly Step[],
  departure: Step,
  planning: Planning,
): Step {
  const steps =
    teardown.service === undefined ? clusterRemoval(teardown, departure, planning) : serviceRemoval;
  const doomed = teardown.deletesVolumes ? vacatedVolumes(teardown).map(({ source }) => source) : [];
  return {
    changes: [
      ...steps.flatMap(({ changes = [] }) => changes),
      ...doomed.map((source) => otherChange('delete', `the volume ${source}`)),
    ],
    operations: [
      call('record left data', () => recordLeftData(teardown)),
      // They hold images, copies and volumes, which later steps delete.
      ...(teardown.deletesVolumes
        ? [call('remove kept containers', (context) => removeKept(teardown.service, context))]
        : []),
      { do: 'together', branches: [steps] },
    ],
    // The next run could not find the volumes of the containers that this one has removed.
    always: [call('settle volumes', (context) => settleVolumes(teardown, doomed, context))],
  };
}

export function removedBy({ cluster, service }: Teardown): FoundContainer[] {
  return allContainers(cluster).filter(
    (each) => service === undefined || [each.service, each.spec?.backup?.service].includes(service),
  );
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
  departure: Step,
  { scheduler, observed }: Planning,
): Step[] {
  const { first = [], last = [] } = scheduler?.teardown(!deletesVolumes) ?? {};
  const oneOffs = oneOffContainers(cluster.name, cluster.all).map(({ id, name }) => ({ id, node: name }));
  const containers = [...allContainers(cluster), ...leavingContainers(cluster)];
  const { former } = observed.sharing;
  // A scheduler's holders are in no network.
  const withHolders = scheduler ? [] : [cluster.name, ipv6NetworkName(cluster.name)];
  const lends = former.some(
    ({ site, table }) => site.owner === cluster.name && table.apps.some(({ name }) => name !== cluster.name),
  );
  const releases = history.releases.length;
  return [
    ...first,
    {
      changes: oneOffs.map(({ node }) => otherChange('remove', node, 'one-off container')),
      operations: [call('remove one-offs', (context) => removeOneOffs(oneOffs, context))],
    },
    // Balancers stop first, so that requests in flight complete while the nodes still respond. Databases stop last.
    roleRemoval('balancer', containers, scheduler),
    {
      ...departure,
      cleanup: [call('remove holders', removeAllHolders)],
    },
    roleRemoval('backend', containers, scheduler),
    roleRemoval('plain', containers, scheduler),
    {
      changes: releases > 0 ? [otherChange('delete', 'history', counted(releases, 'release'))] : [],
      operations: [
        call('clear pending', clearPending),
        // An earlier `down` has kept some for the files in them, and this one would not list those.
        call('remove copies', (context) => removeAllCopies(deletesVolumes && containers.length > 0, context)),
        call('discard history', () => history.discard()),
      ],
    },
    ...last,
    // This comes last, because the next run finds an interrupted cluster by its network.
    ...networks.map((network) => networkRemoval(network, withHolders.includes(network.name), lends)),
  ];
}

/** @param lends other apps use the cluster's port holders */
function networkRemoval(network: EngineNetwork, hasHolders: boolean, lends: boolean): Step {
  const remove = DEFINITION_LABEL in network.labels ? removeUnusedNetwork : removeNetwork;
  return {
    changes: [
      hasHolders && lends
        ? otherChange('keep', network.name, 'network', 'the shared ports are published through it')
        : otherChange('remove', network.name, 'network'),
    ],
    operations: [
      call('remove network', async (context) => {
        const isNeeded = hasHolders && portHolders(context.name, (await context.read()).all).length > 0;
        if (!isNeeded) await remove(network, context);
      }),
    ],
  };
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
    operations: [{ do: 'remove', containers: own, why: 'cluster removed', discardsLogs: true }],
    cleanup: [call('disconnect apps', (context) => disconnectApps(own, context))],
  };
}

/** Lets the next deploy notice that a service does not return to its volumes. */
async function recordLeftData(teardown: Teardown): Promise<void> {
  const { history, deletesVolumes } = teardown;
  const removed = removedBy(teardown).filter(
    ({ spec }) => spec?.isFromFile && !spec.isJob && !spec.isBuiltIn,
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
