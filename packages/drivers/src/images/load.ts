import { createReadStream } from 'node:fs';
import type { Engine } from '@rollcall/deploy';
import type { ArchivedImage } from './archive.ts';

/** Loads an archive, so that its images are the ones that `rollcall/<name>` refers to. */
export async function loadArchive(
  engine: Engine,
  file: string,
  images: readonly ArchivedImage[],
): Promise<void> {
  await engine.loadImages(createReadStream(file));
  // Docker keeps the `localhost/` that Podman writes into an archive, and then does not find the short name.
  for (const { name, tag } of images.filter(({ tag }) => tag.startsWith('localhost/'))) {
    const image = `rollcall/${name}`;
    if ((await engine.imageId(image)) === (await engine.imageId(tag))) continue;
    await engine.tagImage(tag, image);
    await engine.removeImage(tag);
  }
}

/** Undefined if the engine can run all of the images natively. */
export function foreignArchitecture(images: readonly ArchivedImage[], native: string): string | undefined {
  return images.find(({ architecture = native }) => architecture !== native)?.architecture;
}
