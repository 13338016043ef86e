/** The named volumes of an app. They have the names that Compose gives them, so existing data is found. */

import {
  CLUSTER_LABEL,
  CliError,
  type Cluster,
  type EngineContainer,
  type FileOwner,
  ONE_OFF_LABEL,
  parseComposeOrigin,
  type ServiceKey,
  serviceContainers,
  type VolumeDefinition,
  writtenSources,
} from '@rollcall/deploy';
import { isRunning } from '@rollcall/drivers';
import type { App } from '../file/app.ts';

/** @throws CliError `VOLUME_ABSENT`, `VOLUME_IN_USE` */
export async function requireUsableVolumes({ volumes, services }: App, cluster: Cluster): Promise<void> {
  const { name, engine, all } = cluster;
  const absent: string[] = [];
  for (const volume of volumes.filter(({ isExternal }) => isExternal))
    if (!(await engine.volumes.exists(volume.name))) absent.push(volume.name);
  if (absent.length > 0) {
    const names = absent.map((each) => `"${each}"`).join(', ');
    throw new CliError('VOLUME_ABSENT', `the engine at ${engine.host} has no external volume ${names}`, {
      advice: absent.map((each) => `Create it there with \`docker volume create ${each}\`.`),
    });
  }
  const own = serviceContainers(cluster).filter(
    ({ spec, service }) => spec?.isFromFile || services.some((each) => each.service === service),
  );
  const mounted = new Set(own.flatMap(({ mounts }) => mounts.map(({ source }) => source)));
  const others = all.filter(
    ({ id, labels }) => !own.some((each) => each.id === id) && labels[ONE_OFF_LABEL] === undefined,
  );
  for (const { service, role, spec } of services) {
    for (const source of writtenSources(spec.volumes).filter((each) => !mounted.has(each))) {
      rejectOtherWriter({ service, role }, source, others, name);
    }
  }
}

/**
 * Two databases on one volume corrupt it. Nodes and host directories are often shared on purpose, so for those only the
 * project's own predecessor counts. A stopped one counts too, because `restart: always` starts it at the next reboot.
 */
function rejectOtherWriter(
  { service, role }: ServiceKey,
  source: string,
  others: readonly EngineContainer[],
  project: string,
): void {
  for (const { name, labels, state, mounts } of others) {
    const mount = mounts.find((each) => each.isWritable && each.source === source);
    const isComposed = labels[CLUSTER_LABEL] === undefined && parseComposeOrigin(labels)?.project === project;
    if (!mount || !(isComposed || (role === 'plain' && mount.type === 'volume' && isRunning({ state }))))
      continue;
    throw new CliError(
      'VOLUME_IN_USE',
      `${service} cannot use ${source}, because the container ${name} writes to it`,
      {
        advice: isComposed
          ? `Run \`docker compose -p ${project} down\` on that engine, which keeps the volumes. Then deploy again.`
          : 'Stop that container, mount the volume read-only in one of the two, or use another volume.',
      },
    );
  }
}

/** The volumes that a deploy creates. An ordinary one gets the user of the nodes that write to it. */
export function ownVolumes(
  { volumes, services }: App,
  ownerOf: (service: string) => FileOwner | undefined,
): VolumeDefinition[] {
  return volumes
    .filter(({ isExternal }) => !isExternal)
    .map((volume) => {
      const { name, driver = 'local', driverOptions } = volume;
      const writer = services.find(
        ({ role, count, spec }) =>
          role === 'backend' && count > 0 && writtenSources(spec.volumes).includes(name),
      );
      return writer && driver === 'local' && !driverOptions
        ? { ...volume, owner: ownerOf(writer.service) }
        : volume;
    });
}
