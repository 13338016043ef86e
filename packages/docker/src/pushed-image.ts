/** Reads the upper layers of an image. Unlike `docker save`, a push skips the layers that its registry claims to have. */

import { createReadStream, createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import * as v from 'valibot';
import type { Docker } from './client.ts';
import { hasBuildKit, progressError } from './images.ts';
import { hasContainerdStore, removeAbandonedTags, temporaryTag } from './local-images.ts';
import { PUSH_REPOSITORY, PushReceiver } from './push-receiver.ts';
import type { SavedImage, SavedLayer } from './saved-image.ts';

/** A smaller image is saved faster than it is pushed. */
const MIN_BYTES = 20_000_000;

const descriptor = v.object({
  mediaType: v.string(),
  digest: v.string(),
  size: v.number(),
  platform: v.optional(v.object({ architecture: v.string() })),
});
const manifestFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([
    v.object({ config: descriptor, layers: v.array(descriptor) }),
    v.object({ manifests: v.array(descriptor) }),
  ]),
);

export interface LayerRequest {
  readonly id: string;
  /** An empty one, which the caller removes. */
  readonly directory: string;
  /** How many of these layers to skip, counted from the base layer. */
  countSkipped(diffIds: readonly string[]): Promise<number>;
  /** The bytes of uncompressed layers, by digest. The classic image store reveals them only when it saves an image. */
  readonly knownSizes: Readonly<Record<string, number>>;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the image as `unpackSavedImage` would, except that the skipped layers have no file.
 *
 * @returns undefined if `docker save` is the better way
 * @throws Error if the push fails, such as when the engine cannot reach this process
 */
export async function readUpperLayers(
  docker: Docker,
  request: LayerRequest,
): Promise<SavedImage | undefined> {
  const { id, directory, knownSizes, signal } = request;
  const [{ Id, RepoTags, RootFS, Size, Architecture }, info] = await Promise.all([
    docker.getImage(id).inspect(),
    docker.info(),
  ]);
  // Podman requires TLS, and an untagged image would be deleted with its temporary tag.
  if (Size < MIN_BYTES || !RepoTags?.length || !(await hasBuildKit(docker))) return undefined;
  const diffIds = RootFS.Layers ?? [];
  const skipped = await request.countSkipped(diffIds);
  const isClassic = !hasContainerdStore(info);
  if (skipped === 0 || (isClassic && diffIds.slice(0, skipped).some((each) => !knownSizes[each])))
    return undefined;

  const receiver = new PushReceiver(directory);
  const now = Date.parse(info.SystemTime);
  const [repo, tag] = [await receiver.listen(), temporaryTag(now)];
  const tagged = docker.getImage(`${repo}:${tag}`);
  const abortSignal = AbortSignal.any([receiver.unreached, ...(signal ? [signal] : [])]);
  const push = async () => {
    const problem = await progressError(docker, await tagged.push({ authconfig: {}, abortSignal }));
    if (problem !== undefined) throw new Error(problem);
    const manifest = await manifestOf(tag, Architecture, receiver);
    const missing = [manifest.config, ...manifest.layers.slice(skipped)].filter(
      ({ digest }) => !receiver.received.has(digest),
    );
    for (const { digest } of missing) receiver.wanted.add(digest);
    return missing.length === 0 ? manifest : undefined;
  };
  try {
    await docker.getImage(Id).tag({ repo, tag });
    // In the classic store, this is the digest of the configuration.
    receiver.wanted.add(Id);
    // The first push reveals the digests of the compressed layers.
    const manifest = (await push()) ?? (await push());
    if (manifest?.layers.length !== diffIds.length) throw new Error('the push is incomplete');
    const layers: SavedLayer[] = [];
    for (const [index, { mediaType, digest, size }] of manifest.layers.entries()) {
      const diffId = diffIds[index] ?? '';
      const file = index < skipped ? '' : fileOf(digest, receiver);
      const compression = (['gzip', 'zstd'] as const).find((each) => mediaType.endsWith(each));
      const layer = { diffId, digest, compression, file, size };
      layers.push(isClassic ? await uncompressed(layer, knownSizes) : layer);
    }
    return { config: await readFile(fileOf(manifest.config.digest, receiver)), layers };
  } finally {
    receiver.close();
    // A tag that stays is removed with the abandoned ones.
    await tagged.remove({ noprune: true }).catch(() => undefined);
    await removeAbandonedTags(docker, now, [`*/${PUSH_REPOSITORY}`]).catch(() => undefined);
  }
}

/** An index also lists a build's attestations. */
async function manifestOf(name: string, architecture: string, receiver: PushReceiver) {
  const read = async (each: string) => v.parse(manifestFile, await readFile(fileOf(each, receiver), 'utf8'));
  const top = await read(name);
  const own =
    'manifests' in top ? top.manifests.filter(({ platform }) => platform?.architecture === architecture) : [];
  const manifest = own[0] && own.length === 1 ? await read(own[0].digest) : top;
  if ('manifests' in manifest) throw new Error(`the push has no single manifest for ${architecture}`);
  return manifest;
}

function fileOf(name: string, { received }: PushReceiver): string {
  const found = received.get(name);
  if (!found) throw new Error(`the push lacks ${name}`);
  return found.file;
}

/** A server with the containerd store recognizes a layer only in the form in which it has received it. */
async function uncompressed(layer: SavedLayer, knownSizes: LayerRequest['knownSizes']): Promise<SavedLayer> {
  const plain = { ...layer, digest: layer.diffId, compression: undefined };
  if (!layer.file) return { ...plain, size: knownSizes[layer.diffId] ?? 0 };
  const file = `${layer.file}.tar`;
  const output = createWriteStream(file);
  await pipeline(createReadStream(layer.file), createGunzip({ chunkSize: 1024 * 1024 }), output);
  return { ...plain, file, size: output.bytesWritten };
}
