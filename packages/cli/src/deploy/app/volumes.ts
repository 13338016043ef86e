/** The named volumes of an app. They have the names that Compose gives them, so existing data is found. */
import type { Cluster } from '../../cluster/cluster.ts';
import { parseComposeOrigin } from '../../model/compose-origin.ts';
import { CliError } from '../../model/errors.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { volumeSource } from '../../model/mounts.ts';
import type { App } from './file/app.ts';

/** @throws CliError `VOLUME_ABSENT`, `VOLUME_IN_USE` */
export async function requireUsableVolumes(
  { volumes, services }: App,
  { name, engine, all }: Cluster,
): Promise<void> {
  for (const volume of volumes.filter(({ isExternal }) => isExternal)) {
    if (await engine.volumes.exists(volume.name)) continue;
    throw new CliError(
      'VOLUME_ABSENT',
      `the engine at ${engine.host} has no external volume "${volume.name}"`,
      {
        advice: `Create it there with \`docker volume create ${volume.name}\`.`,
      },
    );
  }
  const sources = new Set(
    services.flatMap(({ spec }) => Object.values(spec.volumes ?? {}).map(volumeSource)),
  );
  // Two databases on one volume corrupt it.
  for (const { name: container, labels, state, mounts } of all) {
    const isComposed = labels[CLUSTER_LABEL] === undefined && parseComposeOrigin(labels)?.project === name;
    const shared = mounts.find(({ source, isWritable }) => isWritable && sources.has(source));
    if (!isComposed || !shared || !['running', 'paused', 'restarting'].includes(state)) continue;
    throw new CliError('VOLUME_IN_USE', `${container}, which Compose started, is using ${shared.source}`, {
      advice: `Run \`docker compose -p ${name} down\` on that engine, which keeps the volumes. Then deploy again.`,
    });
  }
}

export async function createVolumes({ volumes }: App, { engine }: Cluster): Promise<void> {
  await Promise.all(
    volumes.filter(({ isExternal }) => !isExternal).map((volume) => engine.volumes.ensure(volume)),
  );
}
