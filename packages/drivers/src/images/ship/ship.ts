/** Copies an image from one engine to another without a registry. */
import { createHash } from 'node:crypto';
import { CliError, type Engine, shortName } from '@rollcall/deploy';
import type { SavedImage } from '@rollcall/docker';
import { countSharedLayers, type Part, planParts } from './plan.ts';
import { withSavedImage } from './saved-image.ts';
import { Upload, type UploadHost } from './upload.ts';

export interface Shipment {
  readonly from: Engine;
  readonly to: Engine;
  /** The image on `from`. */
  readonly id: string;
  /** Its name on `to`. */
  readonly name: string;
  /** Its name in messages. */
  readonly title: string;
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
  // A failure is reported once the image is saved.
  listing.catch(() => undefined);
  try {
    await withSavedImage({ from, id, signal: host.signal }, async (image) =>
      sendMissing(image, await listing, shipment, host),
    );
  } finally {
    host.progress.end();
  }
}

async function sendMissing(
  image: SavedImage,
  present: readonly string[][],
  { to, name, title }: Shipment,
  host: UploadHost,
): Promise<void> {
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
  let loaded = '';
  for (const part of parts) loaded = await sendPart(image, part, repository, upload, to);
  const [listed] = await Promise.all([to.images(), to.tagImage(loaded, name)]);
  // This includes what interrupted transfers of earlier versions have left.
  for (const partial of listed.flatMap(({ names }) => names)) {
    if (shortName(partial).startsWith(`${repository}:`)) await to.removeUnusedImage(partial);
  }
  upload.finish(layers.length);
}

/** @returns the name of the image that ends with this part */
async function sendPart(
  whole: SavedImage,
  { start, end }: Part,
  repository: string,
  upload: Upload,
  to: Engine,
): Promise<string> {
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
  await send(0);
  return name;
}

function shortHash(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 12);
}
