import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Container } from '@rollcall/docker';
import type { Pack } from 'tar-stream';
import { eachEntry } from './archive-entries.ts';

/**
 * Streams some of a container's paths into an archive, under names that are relative to its root.
 *
 * @param downloads the paths by the file or directory whose download has them
 */
export async function packPaths(
  container: Container,
  downloads: ReadonlyMap<string, readonly string[]>,
  archive: Pack,
): Promise<void> {
  for (const [root, paths] of downloads) {
    const left = new Set(paths);
    const directories = new Set(paths.flatMap(ancestors));
    // Each name in a download starts with that of the requested path.
    const pathOf = (name: string) => posix.resolve(root, ...name.split('/').slice(1));
    await eachEntry(
      container,
      root,
      async ({ name, linkname, type, size, mode, uid, gid, mtime }, content) => {
        const path = pathOf(name);
        if (!left.delete(path) && !directories.has(path)) return true;
        const target = type === 'link' ? pathOf(linkname ?? '').slice(1) : linkname;
        const header = { name: path.slice(1), linkname: target, type, size, mode, uid, gid, mtime };
        if (type === 'file') await pipeline(content, archive.entry(header));
        else archive.entry(header, Buffer.alloc(0));
        return left.size > 0;
      },
    );
  }
  archive.finalize();
}

function ancestors(path: string): string[] {
  const parent = posix.dirname(path);
  return parent === '/' ? [] : [parent, ...ancestors(parent)];
}
