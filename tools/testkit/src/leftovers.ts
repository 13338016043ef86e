import { type Docker, exclusively } from '@rollcall/engine';
import { ignoreStatus } from './container.ts';
import { removeLeftDirectories } from './directories.ts';
import { OWNER_LABEL } from './labels.ts';
import { isGone } from './owner.ts';

/** Removes what killed test runs have left on the engine and on this machine. */
export async function removeLeftovers(docker: Docker): Promise<void> {
  const filters = { label: [OWNER_LABEL] };
  for (const { Id } of left(await docker.listContainers({ all: true, filters }))) {
    // 409: another test run is removing it at this moment.
    await docker.getContainer(Id).remove({ force: true, v: true }).catch(ignoreStatus(404, 409));
  }
  for (const { Id } of left(await docker.listNetworks({ filters }))) {
    // 403: a container that is being removed still uses it. The next stage removes it.
    await docker.getNetwork(Id).remove().catch(ignoreStatus(403, 404));
  }
  for (const { Name } of left((await docker.listVolumes({ filters })).Volumes ?? []))
    await docker.getVolume(Name).remove().catch(ignoreStatus(404, 409));
  await withImageLock(async () => {
    for (const { Id } of left(await docker.listImages({ filters }))) {
      await docker.getImage(Id).remove({ force: true }).catch(ignoreStatus(404, 409));
    }
  });
  await removeLeftDirectories();
}

/** Serializes image removals across test processes: Docker responds with 500 to one that overlaps with another. */
export async function withImageLock(work: () => Promise<void>): Promise<void> {
  if (process.platform !== 'linux') return await work();
  await exclusively(work, { name: 'rollcall-test-images', activity: 'removing test images' });
}

function left<T extends { Labels?: Record<string, string> | null | undefined }>(labelled: T[]): T[] {
  return labelled.filter(({ Labels }) => isGone(Labels?.[OWNER_LABEL] ?? ''));
}
