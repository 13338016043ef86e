import { posix } from 'node:path';
import { expect, it } from 'vitest';
import type { ContainerFiles } from '../../engine/container-files.ts';
import type { Engine } from '../../engine/engine.ts';
import { foundContainer } from '../../model/test-containers.ts';
import { examine } from './examine.ts';

/** In a path, `|` follows the part that the image has. A `!` after it marks an SQLite file, `{` JSON, and `+` a file written an hour later. */
async function locations(...written: string[]) {
  const changes = new Map<string, boolean>();
  const marks = new Map<string, string>();
  for (const each of written) {
    const file = each.replace(/[|!+{]/g, '');
    marks.set(file, each.slice(-1));
    for (let path = file; path !== '/'; path = posix.dirname(path))
      changes.set(path, path.length > each.indexOf('|'));
  }
  const container = foundContainer('s1');
  const files: Partial<ContainerFiles> = {
    changes: async () => changes,
    workingDirectory: async () => '/usr/lib/shop',
    stat: async (_, path) => ({
      size: 1,
      modifiedAt: container.createdAt.getTime() + (marks.get(path) === '+' ? 3_600_000 : 1_000),
    }),
    head: async (_, path) =>
      Buffer.from({ '!': 'SQLite format 3\0', '{': '{"id":1}' }[marks.get(path) ?? ''] ?? 'text'),
  };
  const found = await examine(
    container,
    [],
    files as ContainerFiles,
    { life: async () => ({}) } as unknown as Engine,
  );
  return found?.locations.map(({ kind, path }) => `${kind} ${path}`);
}

it.each([
  [
    ['/app|/db.sqlite3!', '/app|/media/images/a.png'],
    ['database /app/db.sqlite3', 'files /app/media'],
  ],
  [['/rails/storage|/production.sqlite3!', '/rails/storage|/ab/cd/abcd'], ['database /rails/storage']],
  [['/app/prisma/dev.db|!'], ['database /app/prisma/dev.db']],
  [['/app/.next/standalone|/data/app.db!'], ['database /app/.next/standalone/data']],
  [['/var/lib|/pg/PG_VERSION', '/var/lib|/pg/base/1/PG_VERSION'], ['database /var/lib/pg']],
  [['/app/static|/uploads/a.txt', '/app/static|/app.js'], ['files /app/static/uploads']],
  [['/app/static/pictures|/a.jpg+'], ['files /app/static/pictures']],
  [['/srv|/photos/2026/01/a.jpg'], ['files /srv/photos']],
  [['/run/rollcall|/home/.notes/store!'], ['database /run/rollcall/home/.notes']],
  [['/app/tmp|/db.sqlite3!', '/app/tmp|/pids/server'], ['database /app/tmp']],
  [['/app|/.tmp/data.db!'], ['database /app/.tmp']],
  [['/app|/.tmp/localDiskDb/note.db{'], ['database /app/.tmp/localDiskDb']],
  [['/app|/cache/store!'], ['database /app/cache']],
  [['/app|/logs/audit.sqlite!'], ['database /app/logs']],
  [['/app/node_modules/.prisma/client|/dev.db!'], ['database /app/node_modules/.prisma/client/dev.db']],
  [['/app|/tmp/pg/PG_VERSION'], ['database /app/tmp/pg']],
  [['/usr/lib/shop|/shop.db!'], ['database /usr/lib/shop/shop.db']],
  [['/app/.output/public|/uploads/a.txt'], ['files /app/.output/public/uploads']],
  [['/app/.output/public|/avatar.png'], ['files /app/.output/public/avatar.png']],
  [['/app/tmp|/uploads/a.bin'], ['files /app/tmp/uploads']],
])('finds the data in %j', async (written, expected) => {
  expect(await locations(...written)).toEqual(expected);
});

it.each([
  ['/app/.next|/cache/images/a.webp+', '/app/.next/server|/page.html+'],
  ['/app|/site/index.html', '/app|/site/photo.jpg'],
  ['/app/staticfiles/img|/logo.3f9c.png'],
  [
    '/var/www/storage|/framework/views/a.php',
    '/var/www/storage|/logs/laravel.log',
    '/var/www/storage|/oauth.key',
  ],
  ['/app|/celerybeat-schedule!', '/app|/http_cache.sqlite!', '/root|/.pki/nssdb/cert9.db!', '/tmp|/a.db!'],
  ['/app|/Thumbs.db', '/app|/__pycache__/a.pyc', '/app|/data/model.bin', '/app|/tmp/manifest{'],
  ['/app/public|/uploads/tmp/a.jpg', '/app|/node_modules/editor/uploads/a.png', '/tmp|/uploads/a.jpg'],
  ['/app/tmp|/cache/bootsnap/a', '/app|/.cache/index/segments_1', '/app|/.config/chromium/Default/Cookies!'],
  ['/root|/.cache/pip/http.db!', '/var/cache|/fonts.db!', '/usr/lib|/sysimage/rpm/rpmdb.sqlite!'],
])('raises no alarm for %s', async (...written) => {
  expect(await locations(...written)).toEqual([]);
});

it('finds a database among 100,000 other files', async () => {
  const others = Array.from({ length: 100_000 }, (_, index) => `/app|/out/${index}/page`);
  expect(await locations(...others, '/app|/z.db!')).toEqual(['database /app/z.db']);
});
