/** Finds the image of a released service, whose tags may have moved or been pruned. */

import type { ListedImage } from '../../engine/image-store.ts';
import { findRuntimeSource } from '../../engine/runtime-source.ts';
import { isWrapped, parseWrapLabel, runtimeOf } from '../../engine/wrap-label.ts';
import type { FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { BACKUP_IMAGE } from '../../model/own-images.ts';
import { pinsOf } from '../../model/pins.ts';
import { releaseName } from '../../model/release-name.ts';
import type { Cluster } from '../cluster.ts';
import { containersOf, type Workload } from '../workload.ts';
import { isAsReleased, type Release, type ReleasedService } from './release.ts';
import { runningImageId, runsSource } from './running-image.ts';

/**
 * The original image is preferred, because it gets the current runtime.
 *
 * @returns no image ID if the spec's image is still to be resolved, and wrapped if necessary
 * @throws CliError `IMAGE_ABSENT`
 */
export async function releasedImage(
  released: ReleasedService,
  { number }: Pick<Release, 'number'>,
  containers: readonly FoundContainer[],
  cluster: Cluster,
): Promise<Pick<Workload, 'service' | 'role' | 'spec' | 'imageId'>> {
  const { engine } = cluster;
  const { service, role, spec, image } = released;
  const target = (name: string, imageId?: string) => ({
    service,
    role,
    spec: { ...spec, image: name },
    imageId,
  });
  const own = containersOf(released, containers);
  const running = own.find((each) => isAsReleased(each, released));
  if (running?.spec) return { service, role, spec: running.spec, imageId: running.imageId };
  // A database must not restart only because its image has lost a name.
  for (const each of role === 'plain' ? own : []) {
    if (await runsReleasedImage(each, released, cluster))
      return target(image && each.spec?.image === image ? image : spec.image, each.imageId);
  }
  if (image !== undefined) {
    // The original name is easier to read, but it may have moved to another build.
    if (await isOriginal(spec.image, image, cluster))
      return target(spec.image, await runningImageId(own, spec.image, engine));
    if ((await engine.imageId(image)) !== undefined) return target(image);
    const imageId = await untaggedImage(image, released, own, cluster);
    if (imageId !== undefined) return target(spec.image, imageId);
  }
  throw new CliError(
    'IMAGE_ABSENT',
    `the image of ${service} in release ${number} was removed from the engine`,
    {
      advice: [
        'Check out that version and deploy it.',
        "The last three releases survive `docker image prune`, and `docker system prune --filter 'label!=rollcall.pin'`.",
      ],
    },
  );
}

/** Whether a plain container runs the image of a released service, under any name. */
export async function runsReleasedImage(
  container: FoundContainer,
  released: ReleasedService,
  cluster: Cluster,
): Promise<boolean> {
  const { image } = released;
  if (isAsReleased(container, released)) return true;
  if (image === undefined) return false;
  return (
    (await isOriginal(container.imageId, image, cluster)) ||
    (await runsSource(container, image, cluster.engine))
  );
}

/** The ID of the newest image that adds the runtime to the one with this release name. */
export async function wrappedVersion(
  image: string,
  images: readonly ListedImage[],
  { name, engine }: Cluster,
): Promise<string | undefined> {
  for (const { id, labels } of images.toSorted((a, b) => b.createdAt.getTime() - a.createdAt.getTime())) {
    const { content, hasLocalRuntime, dockerfile = '' } = parseWrapLabel(labels) ?? {};
    if (runtimeOf({ dockerfile }) === BACKUP_IMAGE) continue;
    const isOfImage = content !== undefined && releaseName(name, content) === image;
    if (isOfImage && hasLocalRuntime && (await isWrapped(engine, id, labels))) return id;
  }
  return undefined;
}

/** The ID of an image that the service can run, although a prune has removed its release name. */
async function untaggedImage(
  image: string,
  { role }: ReleasedService,
  own: readonly FoundContainer[],
  cluster: Cluster,
): Promise<string | undefined> {
  const { engine } = cluster;
  const pins = pinsOf(cluster).filter((pin) => pin.image === image);
  const used = new Set([...own, ...pins].map(({ imageId }) => imageId));
  for (const id of used) {
    if (!(await isOriginal(id, image, cluster))) continue;
    if (role === 'plain' || (await engine.hasRuntime(id)) || (await findRuntimeSource(engine, cluster.name)))
      return id;
  }
  if (role === 'plain') return undefined;
  const images = await engine.images();
  // `rollcall wrap` may have built another port into an image that the cluster has never run.
  const fitting = images.filter(({ id, labels }) => used.has(id) || parseWrapLabel(labels)?.isAutomatic);
  return await wrappedVersion(image, fitting, cluster);
}

async function isOriginal(reference: string, image: string, { name, engine }: Cluster): Promise<boolean> {
  const content = await engine.imageContent(reference);
  return content !== undefined && releaseName(name, content.digest) === image;
}
