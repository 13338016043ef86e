/** Reads the files of a `config` mount. */
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { CopyEntry } from '@rollcall/deploy';

const BYTES_MAX = 100 * 1024 * 1024;
const ENTRIES_MAX = 20_000;
/** These differ between checkouts of one commit, and a web server must not serve the first. */
const SKIPPED = ['.git', '.DS_Store', '__pycache__'];

/**
 * Lists a file or a directory without reading any content, so that a large one is rejected quickly.
 *
 * @param excluded paths within it
 * @returns the reason as a string if it cannot be copied
 */
export function listTree(root: string, excluded: readonly string[] = []): Map<string, Stats> | string {
  return orReason(root, () => {
    const found = new Map([['', statSync(root)]]);
    let bytes = 0;
    for (const [path, stats] of found) {
      if (stats.isFile()) bytes += stats.size;
      else if (stats.isDirectory()) {
        for (const name of readdirSync(join(root, path))
          .sort()
          .slice(0, 2 * ENTRIES_MAX)) {
          const child = posix.join(path, name);
          if (!SKIPPED.includes(name) && !excluded.includes(child))
            found.set(child, lstatSync(join(root, child)));
        }
      } else if (!stats.isSymbolicLink()) found.delete(path);
      if (bytes > BYTES_MAX || found.size > ENTRIES_MAX)
        return 'exceeds 100 MiB or 20,000 files: copy it into the image, or list its large parts as data or development';
    }
    return found.size > 0 ? found : 'is neither a file nor a directory: list it as data';
  });
}

/**
 * @param projectDirectory shows which owner and modes come from the checkout, and were not set on purpose
 * @returns the reason as a string if it cannot be copied
 */
export function readTree(
  root: string,
  excluded: readonly string[],
  projectDirectory: string,
): CopyEntry[] | string {
  const listed = listTree(root, excluded);
  if (typeof listed === 'string') return listed;
  const checkout = statSync(projectDirectory);
  const ownUsers = [process.getuid?.() ?? 0, checkout.uid];
  // GitLab's runners clone with the umask 0, and MySQL ignores a configuration that everyone can write.
  const umask = checkout.mode & 0o002 ? 0o022 : 0;
  return orReason(root, () =>
    [...listed].map(([path, stats]): CopyEntry => {
      const { uid, gid } = stats;
      if (stats.isSymbolicLink()) return { path, mode: 0o777, link: readlinkSync(join(root, path)) };
      return {
        path,
        mode: modeOf(stats) & ~umask,
        ...(!ownUsers.includes(uid) && { uid, gid }),
        ...(stats.isFile() && { content: readFileSync(join(root, path)) }),
      };
    }),
  );
}

/** Windows has no modes, and a script must stay executable. */
export function modeOf({ mode }: Stats): number {
  return process.platform === 'win32' ? 0o755 : mode & 0o7777;
}

/** It ignores the group's write bit, in which the usual umasks differ: a colleague's deploy must not restart a database. */
export function treeDigest(entries: readonly CopyEntry[]): string {
  const hash = createHash('sha256');
  for (const { path, mode, uid, gid, link, content } of entries)
    hash.update(JSON.stringify([path, mode & ~0o020, uid, gid, link, content?.length])).update(content ?? '');
  return hash.digest('hex');
}

function orReason<T>(root: string, read: () => T): T | string {
  try {
    return read();
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code === 'ENOENT' && path === root
      ? 'does not exist on this machine: create it, or list it as data or data-file if it is on the server'
      : `cannot be read (${code} for ${path})`;
  }
}
