import { all } from '@rollcall/deploy';
import type { ServiceContext } from '../context.ts';
import type { Service } from '../engine/objects.ts';
import { templatesOf } from '../engine/tasks.ts';
import { isActive, isShippedName, memberLabel, SERVICE_LABEL } from '../model.ts';
import { removeServices } from '../wait.ts';

/**
 * Removes services of a gateway with the volumes and images that only they use, because the apps that brought those
 * may be gone. The hosts' labels go with the last service.
 */
export async function removeParts(names: readonly string[], context: ServiceContext): Promise<void> {
  const { name, engine, hosts: engines, progress } = context;
  const removed = (await engine.state()).services.filter(({ Spec }) => names.includes(Spec.Name));
  await removeServices(
    removed.map(({ Spec }) => Spec.Name),
    context,
  );
  const { services, neighbors, hosts } = await engine.state();
  const unused = (usedBy: (services: readonly Service[]) => string[]) => {
    const needed = usedBy([...services, ...neighbors]);
    return [...new Set(usedBy(removed))].filter((each) => !needed.includes(each));
  };
  const [volumes, images] = [unused(volumesOf), unused(shippedImagesOf)];
  await engines.cleanUp(hosts.filter(isActive), progress, async (host) => {
    // Swarm removes the containers of the tasks only a moment later.
    const finished = (await host.containers()).filter(({ labels }) =>
      names.includes(labels[SERVICE_LABEL] ?? ''),
    );
    await all(finished, ({ id }) => host.remove(id));
    await all(volumes, (volume) => host.removeVolume(volume));
    for (const image of images) await host.removeUnusedImage(image);
  });
  for (const host of hosts.filter(({ isMember }) => isMember)) {
    // In the first app's volume, its ports stay marked as the gateway's.
    if (!isActive(host) && volumes.length > 0)
      progress.warn(
        `the host ${host.name} is ${host.state}. When it returns, run \`docker volume rm ${volumes.join(' ')}\` there.`,
      );
    if (services.length === 0) await engine.api.labelHost(host, memberLabel(name), false);
  }
}

function volumesOf(services: readonly Service[]): string[] {
  return templatesOf(services)
    .flatMap(({ ContainerSpec }) => ContainerSpec.Mounts ?? [])
    .flatMap(({ Source }) => Source ?? []);
}

function shippedImagesOf(services: readonly Service[]): string[] {
  return templatesOf(services)
    .map(({ ContainerSpec }) => ContainerSpec.Image)
    .filter((image) => isShippedName(image));
}
