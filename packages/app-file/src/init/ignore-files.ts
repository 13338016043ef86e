/** Keeps Compose files out of `COPY . .`, so that a new setting does not cause a build. */

import { existsSync } from 'node:fs';
import { appendFile, readFile } from 'node:fs/promises';
import { relative, sep } from 'node:path';
import { type BuildFacts, clean, copies } from '../dockerfile/build-context.ts';

/** @returns the files that were written. One that cannot be only costs build time, so it is skipped. */
export async function ignoreComposeFiles(files: readonly string[], builds: readonly BuildFacts[]) {
  const edits: { path: string; isNew: boolean; changes: string[] }[] = [];
  for (const [path, { context, dockerignore }] of new Map(builds.map((each) => [each.ignoreFile, each]))) {
    const sources = builds.flatMap((each) => (each.ignoreFile === path ? each.sources : []));
    const specific = sources.filter(clean);
    const lines = files
      .map((file) => relative(context, file).replaceAll(sep, '/'))
      .filter((file) => /^\w[\w./-]*$/.test(file) && !dockerignore.includes(file))
      .filter((file) => copies(file, sources, dockerignore) && !copies(file, specific, ''));
    const isNew = !existsSync(path);
    if (lines.length > 0 && (await append(path, lines).catch(() => false)))
      edits.push({ path, isNew, changes: lines });
  }
  return edits;
}

async function append(path: string, lines: readonly string[]): Promise<boolean> {
  const text = existsSync(path) ? await readFile(path, 'latin1') : '';
  // Docker cannot read UTF-16, and other bytes would damage the file.
  if (text.includes('\0')) return false;
  const unfinished = /[^\n]$/.test(text) ? [''] : [];
  await appendFile(path, [...unfinished, ...lines, ''].join(text.includes('\r\n') ? '\r\n' : '\n'));
  return true;
}
