/** Remembers the sizes of the layers that were last sent for an image. Without them, a transfer is only slower. */

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import type { SavedImage } from '@rollcall/docker';
import * as v from 'valibot';

const sizesFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.record(v.string(), v.pipe(v.number(), v.safeInteger())),
);

function pathOf(image: string): string {
  const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache');
  return join(cache, 'rollcall', 'layer-sizes', `${encodeURIComponent(image)}.json`);
}

export async function readLayerSizes(image: string): Promise<Record<string, number>> {
  try {
    return v.parse(sizesFile, await readFile(pathOf(image), 'utf8'));
  } catch {
    return {};
  }
}

export async function writeLayerSizes(image: string, { layers }: SavedImage): Promise<void> {
  const sizes = Object.fromEntries(layers.map(({ digest, size }) => [digest, size]));
  try {
    await mkdir(dirname(pathOf(image)), { recursive: true });
    await writeFile(pathOf(image), JSON.stringify(sizes));
  } catch {
    // A pipeline may have no writable home directory.
  }
}
