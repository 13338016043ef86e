/**
 * A pin is a container that never starts. It keeps the image of a release, because `docker image prune --all` spares
 * only images that have a container. Even those lose all tags but one, so the pin also records which image it keeps.
 */
import type { EngineContainer } from './engine-container.ts';
import { shortId } from './kept-name.ts';
import { PIN_LABEL } from './labels.ts';
import { shortImage } from './release-name.ts';

export const PIN_IMAGE_LABEL = 'rollcall.pin.image';

export interface Pin {
  /** The `releaseName` of the original image. */
  readonly image: string;
  /** That image, or its wrapped version. */
  readonly imageId: string;
}

export function pinName(cluster: string, { image, imageId }: Pin): string {
  return `rollcall.pin.${cluster}.${shortImage(image)}.${shortId(imageId)}`;
}

export function pinLabels(cluster: string, { image }: Pin): Record<string, string> {
  return { [PIN_LABEL]: cluster, [PIN_IMAGE_LABEL]: image };
}

export function pinsOf(cluster: {
  readonly name: string;
  readonly all: readonly EngineContainer[];
}): (Pin & { readonly id: string })[] {
  return cluster.all
    .filter(({ labels }) => labels[PIN_LABEL] === cluster.name)
    .map(({ id, imageId, labels }) => ({ id, imageId, image: labels[PIN_IMAGE_LABEL] ?? '' }));
}
