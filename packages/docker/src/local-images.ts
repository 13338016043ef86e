/**
 * Keeps `POST /build` away from registries. BuildKit looks a name up at its registry first with the containerd image
 * store, and with any store if the local image has another architecture. The API has no option against that, and FROM
 * accepts no image ID. BuildKit does use a local image if its registry is unreachable.
 */
import { randomBytes } from 'node:crypto';
import { type Docker, versionOf } from './client.ts';

/** No registry listens at this address, and only root could start one. */
const REPOSITORY = '127.0.0.1:1/rollcall-finished';
/** Version 0.1.0 used the name without an address. */
const REPOSITORIES = [REPOSITORY, 'rollcall-finished'];

/** A younger temporary tag may belong to a build in another process. */
const ABANDONED_AFTER_MS = 3_600_000;

/**
 * Runs a build with names that can only resolve to the engine's own images. Any temporary tags are removed afterwards.
 *
 * @param images names, or IDs that start with `sha256:`
 * @param build receives the name to write in the Dockerfile for each image, in the same order
 * @throws Error with the engine's message if it lacks an image
 */
export async function withLocalImages<T>(
  docker: Docker,
  images: readonly string[],
  build: (names: readonly string[]) => Promise<T>,
): Promise<T> {
  if (images.length === 0) return await build([]);
  const inspect = async (image: string) => ({ image, ...(await docker.getImage(image).inspect()) });
  const [info, { Arch }, inspected] = await Promise.all([
    docker.info(),
    versionOf(docker),
    Promise.all(images.map(inspect)),
  ]);
  const now = Date.parse(info.SystemTime);
  const temporary: string[] = [];
  const localName = async ({ image, Id, Architecture }: (typeof inspected)[number]) => {
    if (!hasContainerdStore(info) && Architecture === Arch && !image.startsWith('sha256:')) return image;
    const tag = temporaryTag(now);
    await docker.getImage(Id).tag({ repo: REPOSITORY, tag });
    temporary.push(`${REPOSITORY}:${tag}`);
    return `${REPOSITORY}:${tag}`;
  };
  try {
    const names: string[] = [];
    for (const image of inspected) names.push(await localName(image));
    return await build(names);
  } finally {
    for (const name of temporary) await docker.getImage(name).remove({ noprune: true });
    if (temporary.length > 0) await removeAbandonedTags(docker, now, REPOSITORIES).catch(() => undefined);
  }
}

/** @param info the response to `GET /info` */
export function hasContainerdStore({ DriverStatus }: { readonly DriverStatus?: unknown }): boolean {
  return JSON.stringify(DriverStatus ?? []).includes('io.containerd.snapshotter');
}

/** @param now the engine's time */
export function temporaryTag(now: number): string {
  return `${now}-${randomBytes(6).toString('hex')}`;
}

/** An interrupted command leaves its temporary tags, which would keep their images forever. */
export async function removeAbandonedTags(docker: Docker, now: number, reference: string[]): Promise<void> {
  const images = await docker.listImages({ filters: { reference } });
  for (const tag of images.flatMap(({ RepoTags }) => RepoTags ?? [])) {
    const [, createdAt] = /rollcall-(?:finished|sending):(\d+)-/.exec(tag) ?? [];
    if (now - Number(createdAt) > ABANDONED_AFTER_MS) await docker.getImage(tag).remove();
  }
}
