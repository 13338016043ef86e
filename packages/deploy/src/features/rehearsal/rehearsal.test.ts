import { expect, it } from 'vitest';
import type { Page } from './pages.ts';
import { copiedRelease, outsideDatabases } from './services.ts';
import { doubtAbout, hasData } from './snapshots.ts';
import { Storage } from './storage.ts';
import { judge, pageNotes } from './verdict.ts';

const service = (name: string, role: 'backend' | 'plain', spec = {}, dependsOn: string[] = []) => ({
  service: name,
  role,
  count: 1,
  imageId: 'app',
  config: { ExposedPorts: { '80/tcp': {} } },
  dependsOn: dependsOn.map((each) => ({ service: each, mustBeHealthy: false })),
  spec: { service: name, image: 'app', env: {}, ...spec },
});

it('runs no worker and no schedule, and names a managed database without its password', () => {
  const env = {
    SEARCH_URL: 'http://search:80',
    DB_HOST: 'db',
    REPORTS: 'postgres://app:p@ss@db.example.com:5432/app',
  };
  const all = [
    service('web', 'backend', { env, routes: ['/'] }, ['beat']),
    service('api', 'backend'),
    service('worker', 'backend', { env: { ROLLCALL_PORT: 'none' }, beforeDeploy: ['migrate'] }),
    service('nightly', 'backend', { env: { ROLLCALL_SCHEDULE: '0 3 * * *' } }),
    ...['beat', 'search', 'db'].map((name) => service(name, 'plain')),
  ];
  const release = copiedRelease(all, ['db']);
  expect(
    [release.backing, release.migrations, release.servers].map((list) =>
      list.map((each) => each.service).join(),
    ),
  ).toEqual(['db', 'worker', 'api,search,web']);
  expect(outsideDatabases(release, all)).toEqual([
    'web uses a database at db.example.com (REPORTS), which the copy cannot reach',
  ]);
});

it("gives the copy none of production's mounts, and shares what production shares", () => {
  const texts = [
    '/srv/data:/data',
    '/srv/data/media:/media:ro',
    '/var/run/docker.sock:/sock',
    'sockets:/sockets:ro',
  ];
  const spec = {
    image: 'app',
    env: {},
    volumes: Object.fromEntries(texts.map((text) => [text.split(':')[1], text])),
  };
  const storage = new Storage(
    [spec],
    [
      {
        parts: [{ source: '/srv/data', subpath: '', path: '/data', service: 'web', spared: [] }],
        isDump: false,
      },
    ],
  );
  expect(storage.mounts(spec, { volumes: ['first', 'second'] })).toEqual({
    volumes: {
      '/data': 'first:/data:rw,nocopy',
      '/media': 'first:/media:ro,nocopy',
      '/sockets': 'second:/sockets:ro,nocopy',
    },
    subpaths: { '/data': 'data', '/media': 'data/media' },
    mountedFiles: {},
  });
});

const SITE = 'http://shop.test';

const visit = (status: number, path = '/', more: Partial<Page> = {}) => ({
  pages: [
    {
      service: 'web',
      url: SITE + path,
      isListed: path !== '/',
      text: '',
      log: () => [],
      status,
      isError: status >= 500,
      ...more,
    },
  ],
  failures: [],
});

it.each([
  [200, 200, 1, 0],
  [200, 500, 1, 1],
  [200, 403, 1, 1],
  [401, 500, 1, 1],
  [404, 404, 0, 0],
  [500, 500, 0, 0],
  [500, 200, 1, 0],
])('judges a page that goes from %i to %i', (before, after, comparedPages, failures) => {
  expect(judge(visit(before), [visit(after)])).toMatchObject({
    comparedPages,
    failures: { length: failures },
  });
});

it.each([
  ['/orders', 200, `${SITE}/login?next=/orders`, undefined],
  ['/admin/', 200, `${SITE}/admin/login/`, undefined],
  ['/orders', 302, 'https://login.test/', undefined],
  ['/orders', 302, `${SITE}/orders`, undefined],
  ['/', 302, 'https://login.test/', undefined],
  ['/orders', 200, 'https://shop.test/orders/?page=1', '/orders'],
  ['/', 200, `${SITE}/en/`, '/en/'],
])('names what it has compared if %s ends with %i at %s', (path, status, location, compared) => {
  const both = visit(status, path, { location });
  const pages = compared ? [{ service: 'web', url: SITE + compared }] : [];
  expect(judge(both, [both])).toMatchObject({ comparedPages: pages.length, pages, failures: [] });
  expect(pageNotes(both, both)).toEqual(
    compared ? [] : [`In web, ${SITE + path} redirects to ${location}, so it was not compared`],
  );
});

it('fails a page that newly redirects, unless its code has changed', () => {
  const [before, after] = [visit(200, '/orders'), visit(200, '/orders', { location: `${SITE}/install` })];
  expect(judge(before, [after]).failures).toEqual([
    `web: GET ${SITE}/orders: a redirect to ${SITE}/install instead of 200`,
  ]);
  expect(judge(before, [after], ['web'])).toMatchObject({ comparedPages: 0, failures: [] });
});

it.each([
  ['postgres', false, '2026-01-01', undefined],
  ['volumes', true, '2026-01-01', undefined],
  ['postgres', true, '2026-01-01', 'is empty'],
  ['postgres', false, '2026-01-03', 'may be from before a restore or an import'],
  ['postgres', false, undefined, 'may be from before a restore or an import'],
])(
  'doubts a snapshot of %s that is empty (%s), or older than a node from %s',
  (kind, isEmpty, start, doubt) => {
    expect(
      doubtAbout({ kind, isEmpty, time: '2026-01-02T00:00:00Z' }, start ? new Date(start) : undefined),
    ).toBe(doubt);
  },
);

it.each([
  [['postgres'], ['volumes', 'custom'], false],
  [['volumes', 'custom'], ['sqlite'], true],
  [['custom'], ['volumes'], false],
  [['volumes'], ['volumes'], true],
  [['volumes'], [], false],
])('decides whether there is data if %j are empty and %j are not', (empty, filled, expected) => {
  const snapshots = [...empty, ...filled].map((kind, at) => ({ kind, isEmpty: at < empty.length }));
  expect(hasData(snapshots)).toBe(expected);
});
