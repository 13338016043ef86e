/** Decides which images a cluster keeps, and which of those that Rollcall made are removed. */

import {
  CLUSTER_LABEL,
  type EngineContainer,
  keptName,
  type ListedImage,
  parseKeptName,
  parseWrapLabel,
  pinsOf,
  shortId,
} from '@rollcall/deploy';

/** How many wrapped images of earlier releases a cluster keeps, for a quick rollback. */
const SPARE_IMAGES = 2;

export interface RetentionPlan {
  /** IDs of images that the cluster uses and does not keep yet. */
  readonly keep: readonly string[];
  /** Names, or IDs of untagged images. The engine deletes an image with its last name. */
  readonly remove: readonly string[];
}

/**
 * @param wrapped the IDs of wrapped images; labels cannot identify them, because derived images inherit those
 * @param containers all containers on the engine
 */
export function planRetention(
  cluster: string,
  images: readonly ListedImage[],
  wrapped: ReadonlySet<string>,
  containers: readonly EngineContainer[],
): RetentionPlan {
  const own = containers.filter(({ labels }) => labels[CLUSTER_LABEL] === cluster);
  const needed = new Set(own.map(({ imageId }) => shortId(imageId)));
  const pinned = new Set(pinsOf({ name: cluster, all: containers }).map(({ imageId }) => imageId));
  const inUse = new Set(containers.map(({ imageId }) => imageId));
  const keptTags = ({ names }: ListedImage) =>
    names.filter((name) => parseKeptName(name)?.cluster === cluster);
  // A recovered image is kept under the ID of the one that it stands in for.
  const isNeeded = (image: ListedImage) =>
    needed.has(shortId(image.id)) ||
    keptTags(image).some((tag) => needed.has(parseKeptName(tag)?.shortId ?? ''));
  const generatedName = (image: ListedImage) => (wrapped.has(image.id) ? automaticName(image) : undefined);

  const unneeded = images.filter((image) => keptTags(image).length > 0 && !isNeeded(image));
  const spare = unneeded
    .filter((image) => generatedName(image) !== undefined)
    .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime())
    .slice(0, SPARE_IMAGES);
  const released = unneeded.flatMap((image) => {
    // The tag marks the image for removal once it is unpinned.
    if (pinned.has(image.id)) return [];
    const tags = keptTags(image);
    // After `down`, the newest wrapped images keep only their own names.
    if (spare.includes(image)) return own.length > 0 ? [] : tags;
    const others = image.names.filter((name) => !tags.includes(name));
    // The engine does not remove the last name of an image that has containers.
    if (inUse.has(image.id)) return others.length > 0 ? tags : [];
    return others.every((name) => name === generatedName(image)) ? [...others, ...tags] : tags;
  });
  const dangling = images.filter(
    ({ id, names, hasDigest }) => names.length === 0 && !hasDigest && wrapped.has(id) && !inUse.has(id),
  );
  // Skip untagged images: a rebuild cannot move their tag, and removing the kept tag would delete them.
  const unkept = images.filter(
    (image) =>
      (needed.has(shortId(image.id)) || pinned.has(image.id)) &&
      image.names.length > 0 &&
      !isKeptAs(image, cluster),
  );
  return { keep: unkept.map(({ id }) => id), remove: [...released, ...dangling.map(({ id }) => id)] };
}

function isKeptAs({ id, names }: ListedImage, cluster: string): boolean {
  return names.some((name) => isSameName(name, keptName(cluster, id)));
}

/**
 * The name that `up` or `deploy` generated for a wrapped image; undefined if the user requested the wrap, or
 * if the tag has moved.
 */
function automaticName({ names, labels }: ListedImage): string | undefined {
  const label = parseWrapLabel(labels);
  return label?.isAutomatic ? names.find((name) => isSameName(name, label.tag)) : undefined;
}

/** Engines add or omit the default registry. */
function isSameName(one: string, other: string): boolean {
  const short = (name: string) => name.replace(/^(?:localhost\/|docker\.io\/(?:library\/)?)/, '');
  return short(one) === short(other);
}
