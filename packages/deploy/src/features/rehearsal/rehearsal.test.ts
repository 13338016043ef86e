import { expect, it } from 'vitest';
import { judge } from './pages.ts';
import { copiedRelease, outsideDatabases } from './services.ts';
import { Storage } from './storage.ts';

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

it.each([
  [200, 200, 1, 0],
  [200, 500, 1, 1],
  [200, 403, 1, 1],
  [401, 500, 1, 1],
  [404, 404, 0, 0],
  [500, 500, 0, 0],
  [500, 200, 1, 0],
])('judges a page that goes from %i to %i', (before, after, comparedPages, failures) => {
  const visit = (status: number) => ({
    pages: [{ service: 'web', url: '/', text: '', log: [], status, isError: status >= 500 }],
    failures: [],
  });
  expect(judge(visit(before), [visit(after)])).toMatchObject({
    comparedPages,
    failures: { length: failures },
  });
});
