import { opendir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { FILES_DIRECTORY } from '../config.ts';
import type { Files } from '../repository/save.ts';
import type { Survey } from './database.ts';

/** The directory of a snapshot that holds the service's files. */
export const FILES_NAME = basename(FILES_DIRECTORY);

export async function surveyVolumes(excluded = new Set<string>()): Promise<Survey & Files> {
  const files = {
    directory: dirname(FILES_DIRECTORY),
    names: [FILES_NAME],
    excluded: [...excluded],
    warnings: [],
  };
  for await (const path of filesIn(FILES_DIRECTORY)) {
    if (excluded.has(path)) continue;
    // Docker copies these from the image into a new volume.
    if (!/\/\.(gitkeep|keep|gitignore)$/.test(path)) return { ...files, content: 'data' };
  }
  return { ...files, content: 'none' };
}

/** Yields the paths of regular files. It follows no links, and the app may remove directories meanwhile. */
export async function* filesIn(directory: string): AsyncGenerator<string> {
  for await (const entry of (await opendir(directory).catch(ignoreMissing)) ?? []) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) yield* filesIn(path);
    else if (entry.isFile()) yield path;
  }
}

export function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

export async function countFiles(directory: string): Promise<number> {
  let count = 0;
  for await (const _path of filesIn(directory)) count++;
  return count;
}
