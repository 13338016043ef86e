/** Copies an image from one engine to another without a registry. */
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError, type Engine, shortName } from '@rollcall/deploy';
import type { SavedImage } from '@rollcall/docker';
import { countSharedLayers, type Part, planParts } from './plan.ts';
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
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-image-')).catch(unwritable);
  const removeDirectory = () => rmSync(directory, { recursive: true, force: true, maxRetries: 2 });
  // After Ctrl-C, the process exits without waiting for this function.
  process.once('exit', removeDirectory);
  try {
    const [image, present] = await Promise.all([unpack(from, id, directory, host.signal), to.imageLayers()]);
    await sendMissing(image, present, shipment, host);
  } finally {
    host.progress.end();
    process.off('exit', removeDirectory);
    removeDirectory();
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

async function unpack(
  from: Engine,
  id: string,
  directory: string,
  signal?: AbortSignal,
): Promise<SavedImage> {
  const { unpackSavedImage } = await import('@rollcall/docker');
  const archive = await from.saveImages([id]);
  return await unpackSavedImage(archive, directory, signal).catch((cause: NodeJS.ErrnoException) => {
    signal?.throwIfAborted();
    if (cause.syscall === 'write' || cause.syscall === 'open') unwritable(cause);
    const problem = `the engine at ${from.host} could not save the image ${id}: ${cause.message}`;
    throw new CliError('ENGINE_FAILED', problem, { cause });
  });
}

function unwritable(cause: Error): never {
  throw new CliError('FILE_UNFIT', `an image cannot be unpacked in ${tmpdir()}: ${cause.message}`, {
    advice: 'Free up space there, or set TMPDIR to another directory.',
    cause,
  });
}

function shortHash(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 12);
}
