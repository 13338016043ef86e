import type { Engine } from '../../engine/engine.ts';
import { parseWrapLabel } from '../../engine/wrap-label.ts';
import type { FoundContainer } from '../../model/container.ts';
import { isReleaseName } from '../../model/release-name.ts';

/** Whether a container runs the image that has this name now, as it is or wrapped. */
export async function runsSource(container: FoundContainer, image: string, engine: Engine): Promise<boolean> {
  if (isReleaseName(image) && container.spec?.image === image) return true;
  const [own, content] = await Promise.all([
    engine.finishedImage(container.imageId),
    engine.imageContent(image),
  ]);
  if (!content) return false;
  const label = parseWrapLabel(own?.config.Labels);
  const isWrapOf =
    label && (label.content === content.digest || label.finishedId === (await engine.imageId(image)));
  return isWrapOf || (await engine.runsImage(container.id, image));
}

/**
 * Returns the image ID of the newest container that runs the named image. Reusing it keeps a service that has not
 * changed from being replaced for another runtime, which is what `rollcall upgrade` is for.
 */
export async function runningImageId(
  containers: readonly FoundContainer[],
  image: string,
  engine: Engine,
): Promise<string | undefined> {
  const [newest] = containers
    .filter(({ spec }) => spec?.image === image)
    .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
  return newest && (await runsSource(newest, image, engine)) ? newest.imageId : undefined;
}
