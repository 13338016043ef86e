import { posix } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isWithin, planDownloads, writtenPaths } from './written.ts';

/** In a path, `|` follows the part that the image has. */
function changesOf(paths: readonly string[]) {
  const changes = new Map<string, boolean>();
  for (const each of paths) {
    for (let path = each.replace('|', ''); path !== '/'; path = posix.dirname(path))
      changes.set(path, path.length > each.indexOf('|'));
  }
  return changes;
}

function downloads(paths: readonly string[], mounted: string[] = []) {
  const changes = changesOf(paths);
  return planDownloads(writtenPaths(changes, mounted), changes, mounted);
}

const compiled = Array.from({ length: 40 }, (_, index) => `/app/lib/${index}|/__pycache__/a.pyc`);

it("lists every path but the mounts and Rollcall's own", () => {
  const own = [
    '/run|/rollcall/status',
    '/etc|/rollcall/gossip.key',
    '|/.rollcall-app/command',
    '/app|/media',
  ];
  const written = ['/tmp|/a', '/usr/lib|/b.log', '/run|/rollcall/home/c'];
  expect(writtenPaths(changesOf([...own, ...written]), ['/app/media'])).toEqual([
    '/tmp/a',
    '/usr/lib/b.log',
    '/run/rollcall/home/c',
  ]);
});

it('downloads a new directory at once, and so too one with many scattered files', () => {
  expect([...downloads(['/app|/tmp/a', '/app|/tmp/b/c', '/app/db|', ...compiled]).keys()]).toEqual([
    '/app/tmp',
    '/app/db',
    '/app/lib',
  ]);
});

it('downloads each path once, and never a mount', () => {
  const path = fc.array(fc.stringMatching(/^[a-g]$/), { minLength: 3, maxLength: 3 });
  const paths = fc.array(
    path.map(([a, b, c]) => `/app/${a}/${b}|/${c}/file`),
    { maxLength: 200, size: 'max' },
  );
  fc.assert(
    fc.property(paths, fc.subarray(['/app/a/a/a/volume', '/app/z']), (given, mounted) => {
      const planned = downloads(given, mounted);
      expect([...planned.values()].flat().sort()).toEqual(writtenPaths(changesOf(given), mounted).sort());
      for (const [root, inside] of planned) {
        expect(inside.filter((each) => !isWithin(each, root))).toEqual([]);
        expect(mounted.filter((each) => isWithin(each, root))).toEqual([]);
      }
    }),
  );
});
