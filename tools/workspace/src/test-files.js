import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const workspace = fileURLToPath(new URL('../../..', import.meta.url));

/**
 * Lists source files, without hidden, installed and built directories.
 *
 * @param {string} directory
 * @returns {Generator<string>}
 */
export function* filesBelow(directory) {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isFile()) yield path;
    else if (entry.isDirectory() && !/^(\.|node_modules$|dist$)/.test(entry.name)) yield* filesBelow(path);
  }
}
