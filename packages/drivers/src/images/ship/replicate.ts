/** Gives another engine an image that is equivalent to one on the cluster's engine. */
import { type Engine, isWrapped, parseWrapLabel, runtimeOf } from '@rollcall/deploy';
import type { ImageHost } from '../obtain.ts';
import { createRecipe } from '../wrap/wrap-recipe.ts';
import { shipImage } from './ship.ts';

/** A build that was just sent to the manager is among this many of the newest local images. */
const RECENT_IMAGES = 8;

export interface Replication {
  readonly manager: Engine;
  /** The engine that `docker` uses, unless that is the manager. */
  readonly local: Engine | undefined;
  readonly to: Engine;
  /** The image's name on both engines. */
  readonly name: string;
  /** The names of the image and of the target's host in messages. */
  readonly title: string;
  readonly target: string;
}

/** A wrapped image is wrapped again on the target, because the runtime's layer would otherwise be sent with every release. */
export async function replicateImage(replication: Replication, host: ImageHost): Promise<void> {
  const { manager, to, name } = replication;
  const image = await manager.finishedImage(name);
  const label = parseWrapLabel(image?.config.Labels);
  const original = label && (await manager.finishedImage(label.finishedId));
  const hasParts = label && original && (await manager.imageId(label.runtimeId)) !== undefined;
  if (!hasParts || !(await isWrapped(manager, name, image?.config.Labels)))
    return await copy(name, replication, host);

  const originalName = `${name}-original`;
  const runtime = runtimeOf(label);
  await copy(label.runtimeId, { ...replication, name: runtime, title: runtime }, host);
  await copy(original.id, { ...replication, name: originalName }, host);
  const recipe = {
    ...createRecipe(original, runtime, undefined),
    dockerfile: label.dockerfile,
    finishedId: (await to.imageId(originalName)) ?? '',
  };
  await to.buildImage(name, recipe, {});
  await to.removeUnusedImage(originalName);
}

/** @param image its ID or name on the manager */
async function copy(
  image: string,
  { manager, local, to, name, title, target }: Replication,
  host: ImageHost,
): Promise<void> {
  const [wanted, present] = await Promise.all([manager.imageContent(image), to.imageContent(name)]);
  if (wanted && wanted.digest === present?.digest) return;
  // Reading an image from a remote manager would download all of its layers.
  const id = local && wanted && (await findByContent(local, wanted.digest));
  await shipImage(
    { from: id ? local : manager, id: id || image, to, name, title: `${title} to ${target}` },
    host,
  );
}

/** The same image has different IDs in the classic and in the containerd image store. */
async function findByContent(engine: Engine, digest: string): Promise<string | undefined> {
  const images = (await engine.images()).sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
  const isLikely = (names: readonly string[], index: number) =>
    index < RECENT_IMAGES || names.some((name) => /^rollcall(\/|-)/.test(name));
  for (const { id } of images.filter(({ names }, index) => isLikely(names, index))) {
    if ((await engine.imageContent(id))?.digest === digest) return id;
  }
  return undefined;
}
