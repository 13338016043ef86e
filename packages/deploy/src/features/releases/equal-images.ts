/** A fully cached rebuild can give an image a new ID. These functions hide that from plans, which compare IDs. */

import type { ImageStore } from '../../engine/image-store.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';

type Store = Pick<ImageStore, 'runsImage'>;

/** The container with this image's ID if it runs the same content; otherwise unchanged. */
export async function withEqualImage(
  container: FoundContainer,
  imageId: string,
  store: Store,
): Promise<FoundContainer> {
  const isEqual = container.imageId !== imageId && (await store.runsImage(container.id, imageId));
  return isEqual ? { ...container, imageId } : container;
}

/** Applies `withEqualImage` to each container, using the desired image with the same name and service. */
export async function withEqualImages(
  containers: readonly FoundContainer[],
  desired: readonly { readonly spec: Spec; readonly imageId: string | undefined }[],
  store: Store,
): Promise<FoundContainer[]> {
  return await Promise.all(
    containers.map(async (container) => {
      const { image, service } = container.spec ?? {};
      const wanted = desired.find(({ spec }) => spec.image === image && spec.service === service);
      return wanted?.imageId ? await withEqualImage(container, wanted.imageId, store) : container;
    }),
  );
}
