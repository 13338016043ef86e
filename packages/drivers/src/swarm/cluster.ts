/** Creates, cleans up and removes what a cluster has in its Swarm besides nodes. */

import { all, CLUSTER_LABEL, CliError, socketsVolume } from '@rollcall/deploy';
import { statsVolume } from '@rollcall/deploy/internal';
import { certificatesVolume } from '../docker/create-options.ts';
import type { SwarmContext } from './context.ts';
import { SETTINGS_KEY } from './engine/swarm-engine.ts';
import { presentTasks, REVISION_LABEL, templatesOf } from './engine/tasks.ts';
import { PERMANENT_KEYS } from './keys.ts';
import { managerProblem } from './managers.ts';
import {
  drainedLabel,
  isActive,
  MANAGER_LABEL,
  memberLabel,
  RECREATE_ADVICE,
  SERVICE_LABEL,
  type SwarmSettings,
} from './model.ts';
import { stateVolume } from './services.ts';
import { versionProblems } from './versions.ts';
import { removeServices } from './wait.ts';

/** @throws CliError `SWARM_UNFIT` */
export async function configureSwarm(
  settings: SwarmSettings,
  { name, engine, progress }: SwarmContext,
): Promise<void> {
  const [network, stored, hosts] = await Promise.all([
    engine.network(name),
    engine.settings(),
    engine.api.hosts(),
  ]);
  const changed = (['encrypted', 'mtu'] as const).find((key) => (settings[key] || 0) !== (stored[key] || 0));
  if (network && changed) {
    throw new CliError(
      'SWARM_UNFIT',
      `x-rollcall.swarm.${changed} cannot change while the cluster's network exists`,
      { advice: RECREATE_ADVICE },
    );
  }
  const manager = hosts.find(({ id }) => id === engine.managerId);
  if (manager?.state !== 'ready') {
    throw new CliError(
      'SWARM_UNFIT',
      `the manager ${manager?.name} accepts no tasks, but it needs a balancer`,
      {
        advice: `Run \`docker node update --availability active ${manager?.name}\`.`,
      },
    );
  }
  for (const host of hosts) {
    if (host.state === 'down' && host.isMember)
      progress.warn(`the host ${host.name} is down, so this deploy skips it.`);
    for (const problem of versionProblems(host, settings.encrypted === true))
      progress.warn(`${host.name}: ${problem}.`);
  }
  const tooFewManagers = managerProblem(hosts);
  if (tooFewManagers) progress.warn(tooFewManagers);
  const names = hosts.map((host) => host.name.toLowerCase());
  for (const key of Object.keys(settings.hosts ?? {}).filter((each) => !names.includes(each.toLowerCase())))
    progress.warn(
      `x-rollcall.swarm.hosts.${key} is ignored, because the Swarm's hosts are ${names.join(', ')}.`,
    );
  await engine.store.write(SETTINGS_KEY, Buffer.from(JSON.stringify(settings)));
  if (!network)
    await engine.createNetwork(name, { [CLUSTER_LABEL]: name, [MANAGER_LABEL]: engine.managerId });
}

/** Removes the images and secrets that no service needs. A gateway may run one of the cluster's images. */
export async function pruneSwarm({ engine, images }: SwarmContext): Promise<void> {
  const state = await engine.state();
  const used = [...templatesOf(state.services), ...presentTasks(state).map((each) => each.Spec)];
  const secrets = used.flatMap(({ ContainerSpec }) => ContainerSpec.Secrets ?? []);
  await engine.store.removeAllExcept([...PERMANENT_KEYS, ...secrets.map((each) => engine.store.keyOf(each))]);
  await images.prune(
    [...used, ...templatesOf(state.neighbors)].map(({ ContainerSpec }) => ContainerSpec.Image),
    state.hosts.filter(isActive),
  );
}

/** Balancers stop first, so that requests in flight complete while the nodes still respond. */
export async function removeFromSwarm(keepsCertificates: boolean, context: SwarmContext): Promise<void> {
  const { name, engine, hosts: engines, images, progress } = context;
  const { services, hosts, neighbors } = await engine.state();
  for (const isGlobal of [true, false]) {
    const group = services.filter(({ Spec }) => (Spec.Mode.Global !== undefined) === isGlobal);
    await removeServices(
      group.map(({ Spec }) => Spec.Name),
      context,
    );
  }
  const volumes = [
    await stateVolume(context),
    socketsVolume(name),
    statsVolume(name),
    ...(keepsCertificates ? [] : [certificatesVolume(name)]),
  ];
  // The containers of port holders that a gateway has taken over still have the cluster's label.
  const staying = neighbors.map(({ Spec }) => Spec.Name);
  await engines.cleanUp(hosts.filter(isActive), progress, async (host) => {
    // Swarm removes the containers of the tasks only a moment later.
    const finished = (await host.containers()).filter(
      ({ labels }) =>
        labels[CLUSTER_LABEL] === name &&
        REVISION_LABEL in labels &&
        !staying.includes(labels[SERVICE_LABEL] ?? ''),
    );
    await all(finished, ({ id }) => host.remove(id));
    await all(volumes, (volume) => host.removeVolume(volume));
  });
  // A host that has missed an upgrade is no longer a member, but still has them.
  for (const host of hosts.filter((each) => !isActive(each))) {
    const state = host.state === 'ready' ? 'not in the cluster' : host.state;
    progress.warn(
      `the host ${host.name} is ${state}, so no images, volumes or certificates are removed there.`,
    );
  }
  if (keepsCertificates && (await engine.volumes.exists(certificatesVolume(name))))
    progress.print(`Certificates are kept in the volume ${certificatesVolume(name)} on each host.\n`);
  await images.prune(
    templatesOf(neighbors).map(({ ContainerSpec }) => ContainerSpec.Image),
    hosts.filter(isActive),
  );
  for (const host of hosts) {
    if (host.isDrained) await engine.api.labelHost(host, drainedLabel(name), false);
    if (host.isMember) await engine.api.labelHost(host, memberLabel(name), false);
  }
}
