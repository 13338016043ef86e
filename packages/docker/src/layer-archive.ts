/**
 * Writes archives for `docker load` that omit the layers which the engine already has.
 *
 * The classic image store reads `manifest.json`, and opens a layer's file only if it lacks that layer on the same
 * parents. The containerd store requires every file of `manifest.json`, but prefers an OCI layout, whose blobs may be
 * missing: https://github.com/opencontainers/image-spec/blob/main/image-layout.md#blobs
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Pack, pack } from 'tar-stream';
import type { SavedImage, SavedLayer } from './saved-image.ts';

const MEDIA_TYPE = 'application/vnd.oci.image';
const READ_BYTES = 1024 * 1024;

/** Returns an image that has only the first layers of another, and no settings. */
export function lowerLayers({ config, layers }: SavedImage, count: number): SavedImage {
  const { architecture, variant, os, created } = JSON.parse(config.toString('utf8'));
  const lower = layers.slice(0, count);
  const rootfs = { type: 'layers', diff_ids: lower.map(({ diffId }) => diffId) };
  return { config: json({ architecture, variant, os, created, config: {}, rootfs }), layers: lower };
}

/**
 * Returns an uncompressed archive.
 *
 * @param name the loaded image's name, with a tag and without a registry
 * @param omitted how many layers to omit, counted from the base layer
 */
export function layerArchive(image: SavedImage, name: string, omitted: number): Readable {
  const archive = pack();
  for (const [path, content] of metadata(image, name).files) archive.entry({ name: path }, content);
  addLayers(archive, image.layers.slice(omitted)).then(
    () => archive.finalize(),
    (error: Error) => archive.destroy(error),
  );
  return archive;
}

/**
 * Moves an image's files into an OCI layout on the same file system.
 *
 * @returns the digest of its manifest
 * @throws Error if a layer has an invalid digest, which would become a path
 */
export async function moveToLayout(image: SavedImage, directory: string): Promise<string> {
  if (image.layers.some(({ digest }) => !/^sha256:[a-f\d]{64}$/.test(digest)))
    throw new Error('the saved image has a layer with an invalid digest');
  const { files, digest } = metadata(image, 'image:latest');
  await mkdir(join(directory, 'blobs', 'sha256'), { recursive: true });
  for (const [path, content] of files) await writeFile(join(directory, path), content);
  for (const [path, file] of new Map(image.layers.map((layer) => [blobPath(layer), layer.file])))
    await rename(file, join(directory, path));
  return digest;
}

async function addLayers(archive: Pack, layers: readonly SavedLayer[]): Promise<void> {
  for (const [path, { file, size }] of new Map(layers.map((layer) => [blobPath(layer), layer]))) {
    await pipeline(
      createReadStream(file, { highWaterMark: READ_BYTES }),
      archive.entry({ name: path, size }),
    );
  }
}

function metadata(image: SavedImage, name: string): { files: Map<string, Buffer>; digest: string } {
  const config = descriptor('config', image.config);
  const layers = image.layers.map(({ compression, digest, size }) => ({
    mediaType: `${MEDIA_TYPE}.layer.v1.tar${compression ? `+${compression}` : ''}`,
    digest,
    size,
  }));
  const content = json({ schemaVersion: 2, mediaType: `${MEDIA_TYPE}.manifest.v1+json`, config, layers });
  const manifest = descriptor('manifest', content);
  const annotations = { 'io.containerd.image.name': `docker.io/${name}` };
  const files = new Map([
    ['oci-layout', json({ imageLayoutVersion: '1.0.0' })],
    ['index.json', json({ schemaVersion: 2, manifests: [{ ...manifest, annotations }] })],
    ['manifest.json', json([{ Config: blobPath(config), RepoTags: [name], Layers: layers.map(blobPath) }])],
    [blobPath(manifest), content],
    [blobPath(config), image.config],
  ]);
  return { files, digest: manifest.digest };
}

function descriptor(kind: 'config' | 'manifest', content: Buffer) {
  const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
  return { mediaType: `${MEDIA_TYPE}.${kind}.v1+json`, digest, size: content.length };
}

function blobPath({ digest }: { readonly digest: string }): string {
  return `blobs/${digest.replace(':', '/')}`;
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}
