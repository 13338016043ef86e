import { createHash } from 'node:crypto';
import { createReadStream, type Dirent } from 'node:fs';
import { readdir, readlink, stat } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { type Dockerignore, PathPattern } from '../../dockerfile/dockerignore.ts';
import { git } from '../../source/checkout.ts';
import { WHOLE_CONTEXT } from './copied-paths.ts';

const CONCURRENT_READS = 32;
/** Git tracks the owner's execute bit. An app that is not root needs the others' read bit, which the usual umasks keep. */
const SIGNIFICANT_MODE = 0o104;

/**
 * Digests the files that a build can read, so that every ordinary clone of a commit has the same digest.
 *
 * @param copied patterns that select the files
 * @throws Error if a file cannot be read
 */
export async function contextDigest(
  root: string,
  ignore: Dockerignore,
  copied: readonly string[],
): Promise<string> {
  // The file system may ignore case and Unicode normalization.
  const fold = (path: string) => path.normalize().toLowerCase();
  const patterns = copied.map((path) => new PathPattern(fold(path)));
  const entries: [path: string, entry: Dirent][] = [];
  const directories = [''];
  for (const directory of directories) {
    for (const entry of await readdir(join(root, directory), { withFileTypes: true })) {
      const path = posix.join(directory, entry.name);
      const isCopied = patterns.some((each) => each.depthIn(fold(path)) > 0);
      if (!isCopied && !patterns.some((each) => each.mayMatchBelow(fold(path)))) continue;
      const isIgnored = ignore.ignores(path);
      if (isIgnored && !ignore.mayExceptBelow(path)) continue;
      // COPY follows a link to any other file of the context.
      if (entry.isSymbolicLink() && !copied.includes(WHOLE_CONTEXT))
        return await contextDigest(root, ignore, [WHOLE_CONTEXT]);
      const isRepository = entry.name === '.git' && isCopied && !isIgnored;
      if (isCopied && !isIgnored) entries.push([path, entry]);
      if (entry.isDirectory() && !isRepository) directories.push(path);
    }
  }
  const lines: string[] = [];
  while (entries.length > 0) {
    const reading = entries
      .splice(-CONCURRENT_READS)
      .map(async ([path, entry]) => JSON.stringify([path, await describe(join(root, path), entry)]));
    lines.push(...(await Promise.all(reading)));
  }
  return createHash('sha256').update(lines.sort().join('\n')).digest('hex');
}

async function describe(path: string, entry: Dirent): Promise<string> {
  if (basename(path) === '.git') return await describeRepository(path);
  if (entry.isSymbolicLink()) return `link ${await readlink(path)}`;
  const mode = (await stat(path)).mode & SIGNIFICANT_MODE;
  if (!entry.isFile()) return entry.isDirectory() ? `directory ${mode}` : 'special';
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return `file ${mode} ${hash.digest('hex')}`;
}

/** The files in `.git` differ in every clone. A build reads them for the commit and its tags. */
async function describeRepository(path: string): Promise<string> {
  const run = (...words: string[]) => git(dirname(path), `--git-dir=${path}`, ...words);
  const [commit, tags] = await Promise.all([run('rev-parse', 'HEAD'), run('tag', '--points-at', 'HEAD')]);
  if (commit === undefined) throw new Error(`Git cannot read ${path}`);
  return `commit ${commit} ${tags}`;
}
