/**
 * `docker image prune --all` removes the original of a wrapped image, and in the classic store also names of an image in
 * use. Pulling or building it again could give another image, and replace a database that nobody has changed.
 */
import {
  type Engine,
  type FoundContainer,
  type ImageContent,
  isWrapped,
  parseWrapLabel,
} from '@rollcall/deploy';
import type { PendingImage } from './pending-image.ts';

export interface ImageUsers {
  /** The file's services that use an image, each with its containers. */
  readonly users: ReadonlyMap<string, readonly FoundContainer[]>;
}

/** Finds an image that the engine lacks by name in the containers that run it; undefined if they do not suffice. */
export async function findPrunedImage(
  name: string,
  { users }: ImageUsers,
  engine: Engine,
): Promise<(PendingImage & { readonly content: ImageContent }) | undefined> {
  const running = new Map(
    [...users].flatMap(([service, containers]) =>
      containers
        .filter(({ spec }) => spec?.image === name)
        .sort((a, b) => a.createdAt.getTime() - b.createdAt.getTime())
        .map(({ imageId }) => [service, imageId] as const),
    ),
  );
  let wrapped: Awaited<ReturnType<typeof findPrunedImage>>;
  for (const id of new Set(running.values())) {
    const [image, content] = await Promise.all([engine.finishedImage(id), engine.imageContent(id)]);
    if (!image || !content) return undefined;
    const found = { name, config: image.config, content, running };
    const label = parseWrapLabel(image.config.Labels);
    if (label?.content && label.tag !== name && (await isWrapped(engine, id, image.config.Labels)))
      wrapped = { ...found, content: { ...content, digest: label.content } };
    else return { ...found, transfer: { summary: undefined, run: () => engine.tagImage(id, name) } };
  }
  // A new service needs the original.
  return running.size === users.size ? wrapped : undefined;
}
