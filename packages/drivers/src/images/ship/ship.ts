/** Copies an image from one engine to another without a registry. */

import { createHash } from 'node:crypto';
import { CliError, type Engine, type ListedImage, shortName } from '@rollcall/deploy';
import type { Docker, SavedImage } from '@rollcall/docker';
import * as v from 'valibot';
import { LocalCache } from '../local-cache.ts';
import { countSharedLayers, type Part, planParts } from './plan.ts';
import { withDirectory, withSavedImage } from './saved-image.ts';
import { Upload, type UploadHost } from './upload.ts';

/** The sizes of the layers that were last sent for an image, by digest. */
const layerSizes = new LocalCache('layer-sizes', v.record(v.string(), v.pipe(v.number(), v.safeInteger())));

export interface Shipment {
  readonly from: Engine & { readonly docker?: Docker };
  readonly to: Engine;
  /** The image on `from`. */
  readonly id: string;
  /** Its name on `to`. */
  readonly name: string;
  /** Its name in messages. */
  readonly title: string;
  /** A build, whose successors will be sent under the same title. */
  readonly isBuild?: boolean;
}

/**
 * Sends the layers that the target lacks. The image gets its name only when it is complete, and an interrupted
 * transfer resumes after the last finished part.
 *
 * @throws CliError `ENGINE_ABSENT`, `ENGINE_FAILED`, `FILE_UNFIT`
 */
export async function shipImage(shipment: Shipment, host: UploadHost): Promise<void> {
  const { from, to, id, title } = shipment;
  host.progress.waiting(`the transfer of ${title}`);
  const listing = to.imageLayers();
  const present = Promise.all([listing, to.images()]);
  // A failure is reported once the image is saved.
  present.catch(() => undefined);
  const send = async (image: SavedImage) => {
    const isSent = await sendMissing(image, await present, shipment, host);
    if (isSent && shipment.isBuild)
      await layerSizes.write(
        title,
        Object.fromEntries(image.layers.map(({ digest, size }) => [digest, size])),
      );
    return isSent;
  };
  const sendUpperLayers = async (directory: string) => {
    const image = await upperLayers(shipment, listing, directory, host);
    return image !== undefined && (await send(image));
  };
  try {
    if (shipment.isBuild && (await withDirectory(sendUpperLayers))) return;
    await withSavedImage({ from, id, signal: host.signal }, async (image) => void (await send(image)));
  } finally {
    host.progress.end();
  }
}

/** Reads only what the target lacks. @returns undefined if the whole image has to be saved instead */
async function upperLayers(
  { from, id, title }: Shipment,
  listing: Promise<string[][]>,
  directory: string,
  { signal }: UploadHost,
): Promise<SavedImage | undefined> {
  if (!from.isLocal || !from.docker) return undefined;
  // These engines have a loopback address of their own.
  const { isDockerDesktop, isRootless } = await from.platform();
  if (isDockerDesktop || isRootless) return undefined;
  const { readUpperLayers } = await import('@rollcall/docker/internal');
  const countSkipped = async (layers: readonly string[]) => countSharedLayers(layers, await listing);
  const request = { id, directory, countSkipped, knownSizes: (await layerSizes.read(title)) ?? {}, signal };
  return await readUpperLayers(from.docker, request).catch(() => void signal?.throwIfAborted());
}

/** @returns false if the target needs a layer that has no file */
async function sendMissing(
  image: SavedImage,
  [present, listed]: readonly [layers: readonly string[][], images: readonly ListedImage[]],
  { to, name, title }: Shipment,
  host: UploadHost,
): Promise<boolean> {
  const { layers } = image;
  const shared = countSharedLayers(
    layers.map(({ diffId }) => diffId),
    present,
  );
  const parts = planParts(
    layers.map(({ size }) => size),
    shared,
  );
  const upload = new Upload(to, title, layers.slice(shared), host);
  const repository = `rollcall-partial/${shortHash(title)}`;
  // These are what interrupted transfers have left.
  const partials = new Set(
    listed.flatMap(({ names }) => names.map(shortName)).filter((each) => each.startsWith(`${repository}:`)),
  );
  let loaded = '';
  for (const part of parts) {
    const sent = await sendPart(image, part, repository, upload, to);
    if (sent === undefined) return false;
    loaded = sent;
    partials.add(sent);
  }
  await to.tagImage(loaded, name);
  for (const partial of partials) await to.removeUnusedImage(partial);
  upload.finish(layers.length);
  return true;
}

/** @returns the name of the image that ends with this part; undefined if that takes a layer that has no file */
async function sendPart(
  whole: SavedImage,
  { start, end }: Part,
  repository: string,
  upload: Upload,
  to: Engine,
): Promise<string | undefined> {
  // The Docker client is slow to load, so it is imported on demand.
  const { layerArchive, lowerLayers } = await import('@rollcall/docker');
  const image = end === whole.layers.length ? whole : lowerLayers(whole, end);
  const name = `${repository}:${shortHash(image.config)}`;
  const send = (omitted: number) =>
    upload.send(layerArchive(image, name, omitted), image.layers.slice(omitted));
  try {
    await send(start);
    if (start === 0 || (await to.isImageComplete(name))) return name;
  } catch (error) {
    if (start === 0 || !(error instanceof CliError && error.code === 'ENGINE_FAILED')) throw error;
  }
  // The omitted layers were removed in the meantime, or the containerd store has them in another compression.
  if (image.layers.some(({ file }) => !file)) return undefined;
  await send(0);
  return name;
}

function shortHash(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 12);
}
