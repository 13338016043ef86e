import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError, type Engine } from '@rollcall/deploy';
import type { SavedImage } from '@rollcall/docker';

/**
 * Unpacks an engine's image in a temporary directory.
 *
 * @throws CliError `ENGINE_ABSENT`, `ENGINE_FAILED`, `FILE_UNFIT`
 */
export async function withSavedImage<T>(
  {
    from,
    id,
    signal,
  }: { readonly from: Engine; readonly id: string; readonly signal: AbortSignal | undefined },
  use: (image: SavedImage, directory: string) => Promise<T>,
): Promise<T> {
  return await withDirectory(async (directory) => use(await unpack(from, id, directory, signal), directory));
}

/** @throws CliError `FILE_UNFIT` */
export async function withDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-image-')).catch(unwritable);
  const removeDirectory = () => rmSync(directory, { recursive: true, force: true, maxRetries: 2 });
  // After Ctrl-C, the process exits without waiting for this function.
  process.once('exit', removeDirectory);
  try {
    return await use(directory);
  } finally {
    process.off('exit', removeDirectory);
    removeDirectory();
  }
}

/**
 * A loaded image would not do, because only the classic store's builder looks for a cache on its engine.
 *
 * @returns a value for `cache_from`
 */
export async function asBuildCache(image: SavedImage, directory: string): Promise<string> {
  const { moveToLayout } = await import('@rollcall/docker');
  return `type=local,src=${directory},digest=${await moveToLayout(image, directory)}`;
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
