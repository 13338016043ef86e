/** Copies and clears mounts with GNU's tools, which keep owners, links, holes, extended attributes and any file name. */

import { execFile } from 'node:child_process';
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { literal } from '../paths.ts';

/** Runs a program without a shell. @returns its stdout */
export type Run = (program: string, ...args: string[]) => Promise<string>;

export const run: Run = (program, ...args) =>
  new Promise((resolve, reject) => {
    // A full disk gives one line for each file.
    execFile(program, args, { maxBuffer: Number.POSITIVE_INFINITY }, (error, stdout, stderr) =>
      error ? reject(new Error(stderr.split('\n', 1)[0] || error.message)) : resolve(stdout),
    );
  });

export function kindOf(path: string): 'directory' | 'file' | 'other' | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats) return undefined;
  return stats.isDirectory() ? 'directory' : stats.isFile() ? 'file' : 'other';
}

/** Empties a directory or a file, which may be a mount point. @param spared relative paths that stay */
export async function clear(path: string, spared: readonly string[], run: Run): Promise<void> {
  if (kindOf(path) !== 'directory') return void (await run('truncate', '--size=0', path));
  const { whole, partial } = entries(path, spared);
  await run('find', ...whole, '-exec', 'rm', '-rf', '{}', '+');
  for (const [name, below] of partial) await clear(join(path, name), below, run);
}

/** Copies a directory or a file onto an empty or missing one. @param spared relative paths that are left out */
export async function copy(from: string, to: string, spared: readonly string[], run: Run): Promise<void> {
  if (spared.length === 0 || kindOf(from) !== 'directory') return void (await run('cp', '-aT', from, to));
  const { whole, partial } = entries(from, spared);
  await run('mkdir', '-p', to);
  await run('find', ...whole, '-exec', 'cp', '-at', to, '{}', '+');
  for (const [name, below] of partial) await copy(join(from, name), join(to, name), below, run);
  await copyAccess(from, to, run);
}

/** The disk space that `copy` needs. */
export async function bytesOf(path: string, spared: readonly string[], run: Run): Promise<number> {
  const excluded = spared.map((each) => `--exclude=${literal(join(path, each))}`);
  // If a running service deletes a file meanwhile, du fails, but still prints the sum.
  const output = await run('sh', '-c', 'du -sB1 "$@" || true', 'sh', ...excluded, path);
  return Number(output.split('\t', 1)[0]);
}

export async function copyAccess(from: string, to: string, run: Run): Promise<void> {
  for (const program of ['chown', 'chmod']) await run(program, `--reference=${from}`, to);
}

/** `whole` makes `find` select the entries with nothing to spare. `partial` has the directories that lead to a spared path. */
function entries(directory: string, spared: readonly string[]) {
  const below = (name: string) =>
    spared.flatMap((path) => (path.startsWith(`${name}/`) ? path.slice(name.length + 1) : []));
  const partial = [...new Set(spared.map((path) => path.replace(/\/.*/s, '')))]
    .filter((name) => !spared.includes(name) && kindOf(join(directory, name)) === 'directory')
    .map((name) => [name, below(name)] as const);
  const omitted = [...spared.filter((path) => !path.includes('/')), ...partial.map(([name]) => name)];
  const tests = omitted.flatMap((name) => ['!', '-name', literal(name)]);
  return { whole: [directory, '-mindepth', '1', '-maxdepth', '1', ...tests], partial };
}
