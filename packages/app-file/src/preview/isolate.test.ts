import { previewId } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { compileApp } from '../file/compile.ts';
import type { Project } from '../file/project.ts';
import { placePreview, previewExpiry } from './isolate.ts';
import { withOwnNetworks } from './networks.ts';
import { previewUrl } from './routes.ts';

const id = previewId('shop', 'pr');

async function place(services: object, keys: object = {}, top: object = {}) {
  const document = withOwnNetworks({ name: id.cluster, 'x-rollcall': keys, services, ...top });
  const { partial, problems } = compileApp(document);
  const project = {
    directory: '/project',
    files: [],
    read: async () => ({ document }),
  } as unknown as Project;
  const preview = { ...id, project, url: previewUrl(partial, id), substitutes: new Map(), inherited: [] };
  const printed: unknown[] = [];
  const print = (text: unknown) => printed.push(text);
  const placed = await placePreview(partial, document, preview, { print, warn: print });
  return {
    ...placed,
    url: preview.url,
    printed: printed.join(''),
    spec: placed.app.services[0]?.spec,
    places: [...problems, ...placed.problems].map(({ path }) => path.slice(1).join('.')),
  };
}

const routed = (route: string, set = {}) => ({ web: { image: 'web', 'x-rollcall': { route, set } } });
const bind = (source: string, target: string, read_only = false) => ({
  type: 'bind',
  source,
  target,
  read_only,
});
const domain = { https: true, preview: { Domain: ' *.Dev.Test ' } };

it.each([
  ['api.a.test/v1,a.test', {}, 'pr.api.a.test/v1,pr.a.test', 'http://pr.a.test:8080'],
  ['api.a.test/v1,a.test', domain, 'pr-api.dev.test/v1,pr.dev.test', 'https://pr.dev.test'],
  [
    '/,a.test,a.example',
    domain,
    'pr.dev.test,pr-a-test.dev.test,pr-a-example.dev.test',
    'https://pr.dev.test',
  ],
  ['*.a.test', domain, '*.pr.dev.test', 'https://pr.dev.test'],
  ['/', {}, 'pr.shop.localhost', 'http://pr.shop.localhost:8080'],
  ['tcp:5432', {}, undefined, ''],
])('derives the routes of %s with %j', async (route, keys, routes, url) => {
  const placed = await place(routed(route), keys);
  expect([placed.spec?.routes?.join(), placed.url, placed.places]).toEqual([routes, url, []]);
});

it.each(['/', '192.0.2.1', '*.a.test', 'a.test,pr.a.test'])(
  'needs a domain for %s on a server',
  async (route) => {
    expect((await place(routed(route), { host: 'server' })).places).toEqual(['preview.domain']);
  },
);

it('omits what leads to production or holds its keys, and reports it', async () => {
  const { app, printed } = await place(routed('a.test', { 'redirect-host': 'www' }), {
    protect: true,
    stats: 2000,
    'balancer-volume': 'certificates:/etc/rollcall/certificates',
    'balancer-env': { ROLLCALL_HTTPS_SECRET: 'hidden', ROLLCALL_ACCESS_LOG: 'on' },
  });
  expect([app.cluster, app.services[0]?.settings]).toEqual([
    { 'balancer-env': { ROLLCALL_ACCESS_LOG: 'on' } },
    [],
  ]);
  expect(printed).toMatch(/redirect-host=www of web\n.*HTTPS_SECRET of the balancers\n.*certificates:/);
});

it('mounts nothing of the server, and keeps nested paths in one volume', async () => {
  const volumes = [
    ...[
      bind('/srv/media/', '/media'),
      bind('/srv/media/small', '/small', true),
      bind('/srv/keys', '/keys', true),
    ],
    ...[bind('/run/app.sock', '/app.sock'), bind('/etc/localtime', '/etc/localtime')],
    { type: 'volume', source: 'nfs', target: '/nfs' },
  ];
  const top = { volumes: { nfs: { name: 'live', driver_opts: { type: 'nfs', device: ':/live' } } } };
  const { app, spec, data, printed } = await place({ db: { image: 'db', volumes } }, {}, top);
  const media = data[0]?.volume;
  expect(spec?.volumes).toEqual({
    '/media': `${media}:/media`,
    '/small': `${media}:/small:ro`,
    '/etc/localtime': '/etc/localtime:/etc/localtime:ro',
    '/nfs': 'shop--pr.preview.named.live:/nfs',
  });
  expect(spec?.extras?.subpaths).toEqual({ '/media': 'media', '/small': 'media/small' });
  expect(app.volumes.map(({ driverOptions }) => driverOptions)).toEqual([undefined, undefined]);
  expect(printed).toContain('the mount /srv/keys of db');
});

it("keeps a network's aliases and isolation, but not its name or addresses", async () => {
  const db = { image: 'db', networks: { back: { aliases: ['sql'], ipv4_address: '10.1.0.5' } } };
  const back = { name: 'live', internal: true, ipam: { config: [{ subnet: '10.1.0.0/24' }] } };
  expect((await place({ db }, {}, { networks: { back } })).spec?.extras?.networks).toEqual([
    {
      network: 'shop--pr_back',
      aliases: ['sql'],
      definition: { isInternal: true, labels: expect.any(Object) },
    },
  ]);
});

it.each([
  [{ network_mode: 'host' }, ['tool.network_mode']],
  [{ privileged: true, devices: ['/dev/sdb'] }, ['tool.privileged', 'tool.devices']],
  [{ network_mode: 'shop' }, ['tool.network_mode']],
  [{ pid: 'container:shop-db', volumes_from: ['container:shop-db:ro'] }, ['tool.pid', 'tool.volumes_from']],
  [{ network_mode: 'service:db', volumes_from: ['db'] }, []],
])('checks the references in %j', async (keys, places) => {
  expect((await place({ db: { image: 'db' }, tool: { image: 'tool', ...keys } })).places).toEqual(places);
});

it('reads the lifetime, and rejects one without a unit', async () => {
  const withLifetime = (expire: unknown) => place(routed('a.test'), { preview: { expire } });
  const before = Date.now();
  expect(previewExpiry((await withLifetime('2 D')).app)).toBeGreaterThanOrEqual(before + 172_800_000);
  expect(previewExpiry((await withLifetime('Never')).app)).toBeNull();
  expect((await withLifetime(7)).places).toEqual(['preview.expire']);
});

it('runs a scheduled job only on request', async () => {
  const { spec, printed } = await place({ report: { image: 'web', 'x-rollcall': { schedule: '@daily' } } });
  expect(spec?.env['ROLLCALL_SCHEDULE']).toBe('manual');
  expect(printed).toContain('the schedule of report');
});

it("requires a mount of its own for a balancer's file", async () => {
  const preview = { 'balancer-volume': '/srv/ca:/ca:ro' };
  const keys = { ...preview, 'balancer-env': { ROLLCALL_ACME_CA_FILE: '/ca/root.pem' } };
  expect((await place(routed('a.test'), keys)).places).toEqual(['balancer-env.ROLLCALL_ACME_CA_FILE']);
  expect((await place(routed('a.test'), { ...keys, preview })).places).toEqual([]);
});
