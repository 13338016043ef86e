/** A builder prefers its engine's copy of a base image, so that copy is an input on the machines that have one. */
import { type BuildRecord, buildOf, type Engine, ownName } from '@rollcall/deploy';

/** Identifies those of the images that the builder has. */
export async function localBases(images: readonly string[], builder: Engine): Promise<BuildRecord['bases']> {
  const reading = images.map(async (image) => {
    const content = await builder.imageContent(image);
    const own = ownName(image);
    // Each machine may build Rollcall's images itself, from the same sources.
    const sources = own && buildOf(own, await builder.finishedImage(image))?.sources;
    return content ? [{ image, architecture: content.architecture, digest: sources ?? content.digest }] : [];
  });
  return (await Promise.all(reading)).flat();
}

/** Whether a base image was rebuilt or pulled again since a build. */
export async function hasChangedBase(
  recorded: BuildRecord['bases'],
  { images, architecture }: { readonly images: readonly string[]; readonly architecture: string },
  builder: Engine,
): Promise<boolean> {
  for (const base of await localBases(images, builder)) {
    const before = recorded.find((each) => each.image === base.image);
    if (before?.digest === base.digest) continue;
    if (before?.architecture === base.architecture) return true;
    // That build has used the registry's image. A copy that this machine once pulled is no reason to replace it.
    if ((await builder.imageOrigin(base.image, architecture)) !== 'registry') return true;
  }
  return false;
}
