/** Protects the images of recent releases from a prune. Nothing here makes a request if the pins are up to date. */

import { CliError } from '../../model/errors.ts';
import { shortName } from '../../model/own-images.ts';
import { type Pin, pinLabels, pinName, pinsOf } from '../../model/pins.ts';
import type { Progress } from '../../support/progress.ts';
import { allContainers, type Cluster } from '../cluster.ts';
import type { History } from './history.ts';
import { isAsReleased, type Release } from './release.ts';
import { wrappedVersion } from './released-image.ts';

/** Enough for two rollbacks in a row. Image retention keeps as many wrapped images anyway. */
const PINNED_RELEASES = 3;

type Releases = Pick<History, 'current' | 'releases' | 'find'>;

/** Pins the current release before a deploy removes its containers. A failure is only a warning. */
export async function pinRunning(cluster: Cluster, history: Releases, progress?: Progress): Promise<void> {
  await orWarn(progress, () => addPins(cluster, runningPins(cluster, history)));
}

/**
 * Pins the recent releases, and unpins all others. A failure is only a warning. Call it under the cluster's lock.
 *
 * @param cluster a snapshot from after the change
 */
export async function pinReleases(cluster: Cluster, history: Releases, progress?: Progress): Promise<void> {
  // After a rollback, the newest release stays pinned, so that the rollback can be reverted.
  const releases = [history.current, history.releases[0]].flatMap((each) => lineage(each, history));
  const wanted = new Set(releases.flatMap(({ services }) => services.flatMap(({ image }) => image ?? [])));
  const [existing, running] = [pinsOf(cluster), runningPins(cluster, history)];
  const missing = [...wanted].filter(
    (name) => ![...existing, ...running].some(({ image }) => image === name),
  );
  await orWarn(progress, async () => {
    await addPins(cluster, [...running, ...(await storedPins(missing, cluster))]);
    const obsolete = existing.filter((pin) => !wanted.has(pin.image) || isSuperseded(pin, running));
    await Promise.all(obsolete.map(({ id }) => cluster.engine.remove(id)));
  });
}

/** An upgrade gives a release another wrapped image. */
function isSuperseded(pin: Pin, running: readonly Pin[]): boolean {
  const versions = running.filter(({ image }) => image === pin.image);
  return versions.length > 0 && versions.every(({ imageId }) => imageId !== pin.imageId);
}

function lineage(release: Release | undefined, history: Releases, length = PINNED_RELEASES): Release[] {
  if (!release || length === 0) return [];
  return [release, ...lineage(history.find(release.previous), history, length - 1)];
}

/** One original may run both as it is and wrapped, and then has two pins. */
function runningPins(cluster: Cluster, { current }: Releases): Pin[] {
  return allContainers(cluster).flatMap((container) => {
    const image = current?.services.find((service) => isAsReleased(container, service))?.image;
    return image ? [{ image, imageId: container.imageId }] : [];
  });
}

/** Pins for those of the images that the engine still has. */
async function storedPins(names: readonly string[], cluster: Cluster): Promise<Pin[]> {
  const images = names.length > 0 ? await cluster.engine.images() : [];
  const pins = names.map(async (image) => {
    const original = images.find((each) => each.names.map(shortName).includes(image));
    const ids = [original?.id, await wrappedVersion(image, images, cluster)];
    return ids.flatMap((imageId) => (imageId ? [{ image, imageId }] : []));
  });
  return (await Promise.all(pins)).flat();
}

async function addPins({ name, engine, all }: Cluster, pins: readonly Pin[]): Promise<void> {
  const missing = new Map(pins.map((pin) => [pinName(name, pin), pin]));
  for (const container of all) missing.delete(container.name);
  await Promise.all(
    [...missing].map(([each, pin]) => engine.reserve(each, pinLabels(name, pin), pin.imageId)),
  );
}

async function orWarn(progress: Progress | undefined, action: () => Promise<void>): Promise<void> {
  await action().catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    progress?.warn(`could not protect the images of recent releases from a prune: ${error.message}`);
  });
}
