/** The volumes of a database that its dump does not cover, such as one for exports. */

import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { FILES_DIRECTORY } from '../config.ts';
import { mountPointsBelow } from '../paths.ts';
import type { Files } from '../repository/save.ts';
import { FILES_NAME } from './files.ts';

/** These mark a running server's data directory, a tablespace, or its logs. A load creates those anew. */
const SERVER_FILE =
  /^(postmaster\.pid|PG_\d+_\d+|archive_status|ibtmp1|ib_logfile0|#innodb_redo|undo_?001|.*bin(log)?\.index)$/;

/** Undefined if there are none. */
export async function otherVolumes(): Promise<Files | undefined> {
  const mounts = mountPointsBelow(FILES_DIRECTORY);
  const excluded: string[] = [];
  for (const path of mounts) if (await belongsToServer(path, 1)) excluded.push(path);
  if (excluded.length === mounts.length) return undefined;
  return { directory: dirname(FILES_DIRECTORY), names: [FILES_NAME], excluded };
}

async function belongsToServer(path: string, depth: number): Promise<boolean> {
  // A mount may be a single file, and restic reports one that cannot be read.
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  // A physical backup is the user's, although it looks like a data directory.
  if (entries.some(({ name }) => /^backup_label$|backup_checkpoints$/.test(name))) return false;
  if (entries.some(({ name }) => SERVER_FILE.test(name))) return true;
  for (const entry of depth > 0 ? entries : [])
    if (entry.isDirectory() && (await belongsToServer(join(path, entry.name), depth - 1))) return true;
  return false;
}
