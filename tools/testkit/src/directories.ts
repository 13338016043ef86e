import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isGone, ownerOf } from './owner.ts';

const PREFIX = 'rollcall-test-';
const NAME = new RegExp(`^${PREFIX}(.+)-[^-]{6}$`);

/** Makes an empty directory with its owner in the name, so that a later run can remove it. */
export async function makeDirectory(): Promise<string> {
  return await mkdtemp(join(tmpdir(), `${PREFIX}${ownerOf(process.pid)}-`));
}

export async function removeLeftDirectories(): Promise<void> {
  for (const entry of await readdir(tmpdir())) {
    const owner = NAME.exec(entry)?.[1];
    if (owner && isGone(owner)) await rm(join(tmpdir(), entry), { recursive: true, force: true });
  }
}
