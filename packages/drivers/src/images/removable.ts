import {
  buildOf,
  type EngineContainer,
  type EngineImage,
  isReleaseName,
  LOCK_LABEL,
  ownName,
  parseKeptName,
  shortName,
} from '@rollcall/deploy';
import { MADE_FROM } from './wrap/node-image.ts';

/** These images have no labels: the base layer, and the empty image for the lock. */
const PLAIN = ['rollcall/debian:trixie', 'rollcall/empty:latest'];

/** A tag that only keeps the image of a container or a release from being deleted. The image can be the user's. */
const isKeptName = (name: string) => parseKeptName(name) !== undefined || isReleaseName(name);

/** Returns the tags that Rollcall pulled or built. Images that users derived from them are not included. */
export function ownNames(images: readonly EngineImage[]): string[] {
  return images.flatMap(({ names, labels }) =>
    names.filter((name) => {
      const own = ownName(name);
      if (own !== undefined && buildOf(own, { config: { Labels: labels } }) !== undefined) return true;
      // Derived images inherit the label, so the name must also be one that `rollcall up` gives to a wrapped image.
      const isWrapped = labels[MADE_FROM] !== undefined && /[:-]node$|(^|\/)rollcall-node:/.test(name);
      return isWrapped || isKeptName(name) || PLAIN.includes(shortName(name));
    }),
  );
}

/** Returns the containers that must be removed before these images can be. */
export function dependentContainers(
  names: readonly string[],
  images: readonly EngineImage[],
  containers: readonly EngineContainer[],
): string[] {
  const isAffected = (image: EngineImage) => {
    const removed = image.names.filter((name) => names.includes(name));
    // A user's image that only loses a kept tag stays on the engine.
    const staysWithUser = removed.every(isKeptName) && removed.length < image.names.length;
    return removed.length > 0 && !staysWithUser;
  };
  const ids = new Set(images.filter(isAffected).map(({ id }) => id));
  return containers
    .filter(({ imageId, labels }) => ids.has(imageId) && !labels[LOCK_LABEL])
    .map(({ name }) => name);
}
