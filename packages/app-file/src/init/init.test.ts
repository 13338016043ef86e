// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Compose's variables

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { mappingAt } from '../file/values.ts';
import { init, SERVER } from './test-init.ts';
import { readData } from './yaml-text.ts';

const PLAIN = { plain: true };
const services = (...lines: string[]) => ['services:', ...lines].join('\n  ');
const WEB = 'web: { build: ., ports: [8000:8000] }';
const ROUTED = { route: '/', port: 8000 };

describe('a service that shares its build with a worker, behind nginx', () => {
  it.each([
    ['gunicorn --workers 4 -b :5000 shop', '', 5000],
    ['gunicorn -k uvicorn.workers.UvicornWorker shop', '', 8000],
    ['/start', '# server app:1;\r\nupstream shop { server app:5001; }', 5001],
    ['/start', '', undefined],
    ['uwsgi shop.ini', 'uwsgi_pass unix:/run/shop/socket;', undefined],
  ])('runs %j with the configuration %j on port %s', async (command, configuration, port) => {
    const text = services(
      'proxy: { image: nginx, ports: [80:80], depends_on: [app], volumes: [./conf:/etc/nginx/conf.d] }',
      `app: { build: ., command: "${command}" }`,
      'tasks: { build: ., command: celery worker }',
    );
    const { keys, output } = await init(text, SERVER, { 'conf/site.conf': configuration });
    expect(keys).toEqual({ proxy: { route: '/', port: 80 }, app: port && { port }, tasks: { port: 'none' } });
    expect(output).toContain("proxy keeps its configuration and runs behind Rollcall's balancer");
  });
});

it.each([
  ['command: celery -A shop beat', 'a scheduler'],
  ['command: celery -A shop worker -B', 'a scheduler'],
  ['command: [php, artisan, "schedule:work"]', 'a scheduler'],
  ['environment: { CONTAINER_ROLE: scheduler }', 'a scheduler'],
  ['command: rake worker:setup', 'its port is unknown'],
  ['command: python create_jobs.py', 'its port is unknown'],
  ['command: python fill.py, expose: [8125/udp]', 'it uses UDP'],
  ['command: work, network_mode: host', 'it has network_mode'],
])('keeps a service with %s plain', async (keys, reason) => {
  const result = await init(services(WEB, `other: { build: ., ${keys} }`));
  expect(result.keys).toEqual({ web: ROUTED });
  expect(result.output).toContain(`other stays a plain container, because ${reason}`);
});

describe('a plain container in front', () => {
  it('keeps a proxy with TLS on its ports, and the balancer out of its way', async () => {
    const text = services(WEB, 'edge: { image: caddy, ports: [80:80, 443:443, 443:443/udp, 2019:2019] }');
    const { data, keys, output } = await init(text, { ...SERVER, route: 'a.test', https: true });
    expect(keys).toEqual({ web: { route: '', port: 8000 } });
    expect(data).toHaveProperty('services.edge.ports', [
      '80:80',
      '443:443',
      '443:443/udp',
      '127.0.0.1:2019:2019',
    ]);
    expect(data['x-rollcall']).toEqual({ ...SERVER, protect: true, http: 8080, bind: '127.0.0.1' });
    expect(output).toMatch(/because it terminates TLS.*--route was not applied/s);
  });

  it('leaves Traefik its backends, and closes its dashboard', async () => {
    const text = services(
      'web: { build: ., labels: { traefik.enable: true } }',
      'edge: { image: traefik, command: --providers.docker, ports: [80:80, 8080:8080] }',
    );
    const { data, keys } = await init(text, SERVER);
    expect(keys).toEqual({});
    expect(data).toHaveProperty('services.edge.ports', ['80:80', '127.0.0.1:8080:8080']);
    expect(data).toHaveProperty('x-rollcall.http', 8081);
  });

  it.each([['51820:51820/udp'], ['3000:3000', '222:22']])(
    'keeps the ports of an app on %s',
    async (...ports) => {
      const { data } = await init(services(`app: { image: app, ports: [${ports}] }`), SERVER);
      expect(data['services']).toEqual({ app: { image: 'app', ports } });
    },
  );

  it.each(['5432:5432', '7000:7000, 7001:7001'])('is never an unknown database on %s', async (ports) => {
    const text = services(
      'jobs: { build: ., command: work, depends_on: [store] }',
      `store: { image: a, ports: [${ports}] }`,
    );
    const { data } = await init(text, SERVER);
    expect(data).toHaveProperty('services.store', {
      image: 'a',
      ports: ports.split(', ').map((each) => `127.0.0.1:${each}`),
    });
  });
});

it.each([
  [['10000:10000/udp'], true],
  [['25:25', '993:993'], true],
  [['25:25'], false],
  [['8125:8125/udp'], false],
])('keeps %j of another service public: %s', async (ports, isKept) => {
  const { data } = await init(services(WEB, `other: { image: a, ports: [${ports}] }`), SERVER);
  expect(data).toHaveProperty('services.other.ports', isKept ? ports : [`127.0.0.1:${ports}`]);
});

it('moves the balancer off a port that another service publishes', async () => {
  const { data } = await init(services(WEB, 'adminer: { image: adminer, ports: [8080:8080] }'));
  expect(data['x-rollcall']).toEqual({ http: 8000 });
});

describe('inheritance', () => {
  it.each([
    [
      `x-a: &a { x-rollcall: { check: /up } }\n${services('web: { <<: *a, build: . }')}`,
      { web: { check: '/up', route: '/' } },
    ],
    [`x-all: &all { ${WEB} }\nservices: { <<: *all }`, { web: ROUTED }],
    [
      services('web: { x-rollcall: &a { port: 8000 } }', 'api: { x-rollcall: *a }'),
      { web: ROUTED, api: { port: 8000 } },
    ],
    [services('web: &web { build: . }', 'seed: *web'), { web: ROUTED, seed: PLAIN }],
    [
      services(
        'web: { build: . }',
        'beat: { extends: web }',
        'jobs: { extends: { service: beat }, command: work }',
      ),
      { web: ROUTED, beat: PLAIN, jobs: { port: 'none', route: '', plain: false } },
    ],
  ])('gives only web the route in %j', async (text, keys) => {
    expect((await init(text, { service: 'web', route: '/' })).keys).toEqual(keys);
  });

  it('changes nothing that Compose reads, however services inherit from each other', async () => {
    const heir = fc.tuple(fc.nat(), fc.constantFrom('work', 'beat', 'serve'), fc.boolean());
    const forCompose = (data: unknown) =>
      JSON.stringify(mappingAt(data)['services'], (key, value) => (key === 'x-rollcall' ? undefined : value));
    const property = fc.asyncProperty(fc.array(heir, { maxLength: 4 }), async (heirs) => {
      const lines = heirs.map(([parent, command, isFlow], at) => {
        const keys = [`<<: *s${parent % (at + 1)} `, `command: ${command}`, 'ports: []'];
        return `s${at + 1}: &s${at + 1} ${isFlow ? `{ ${keys.join(', ')} }` : ['', ...keys].join('\n    ')}`;
      });
      const text = services(WEB.replace(':', ': &s0'), ...lines);
      const { data, keys } = await init(text);
      const expected = { work: { port: 'none' }, beat: PLAIN, serve: { port: 8000 } };
      expect(forCompose(data)).toBe(forCompose(readData(text)));
      expect(Object.values(keys)).toEqual([ROUTED, ...heirs.map(([, command]) => expected[command])]);
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('edits included and extended files', async () => {
    const { data, read } = await init('include: [{ path: "${PART:-app}/compose.yaml" }]', SERVER, {
      'app/compose.yaml': services(
        'web: { build: . }',
        'db: { extends: { file: ../base.yaml, service: sql } }',
      ),
      'app/Dockerfile': 'FROM node\nEXPOSE 3000',
      'base.yaml': services('sql: { image: postgres, ports: [5432:5432] }'),
    });
    expect(data).toHaveProperty('x-rollcall.host');
    expect(await read('app/compose.yaml')).toHaveProperty('services.web.x-rollcall.port', 3000);
    expect(await read('base.yaml')).toHaveProperty('services.sql.ports', ['127.0.0.1:5432:5432']);
  });

  it('honors !override', async () => {
    const files = { 'compose.override.yaml': services('web: { ports: !override [81:81] }') };
    expect((await init(services(WEB), {}, files)).keys).toEqual({ web: { route: '/', port: 81 } });
  });
});

it.each([{ profile: ['site'] }, { profile: ['*'] }, { 'env-file': ['site.env'] }])(
  'enables a service with %j',
  async (options) => {
    const files = { 'site.env': '\uFEFFKEY="a\r\nb"\r\nCOMPOSE_PROFILES=site # live\r\n' };
    const { keys } = await init(services('web: { build: ., profiles: [site] }'), options, files);
    expect(keys).toEqual({ web: ROUTED });
  },
);

describe('a ready-made app', () => {
  it.each([
    ['fastcgi_pass app:9000;', '', { port: 9000 }],
    ['proxy_pass http://app/;', '', { port: 80 }],
    ['', 'healthcheck: { test: "curl http://localhost:8080/up" }', { port: 8080 }],
    ['', '', {}],
    ['fastcgi_pass unix:/run/php.sock;', '', undefined],
  ])('behind nginx with %j and %j gets the keys %j', async (configuration, own, app) => {
    const text = services(
      'proxy: { image: nginx, ports: [80:80], depends_on: [app], volumes: [./conf:/etc/nginx/conf.d:ro] }',
      `app: { image: shop, ${own} }`,
    );
    expect((await init(text, SERVER, { 'conf/site.conf': configuration })).keys['app']).toEqual(app);
  });

  it('gets the route without `ports` if nothing else could', async () => {
    const text = services('shop: { image: shop }', 'shop-worker: { image: shop }', 'db: { image: postgres }');
    expect((await init(text, { route: 'a.test' })).keys).toEqual({ shop: { route: 'a.test' } });
  });

  it('is not confused with its API', async () => {
    const text = (keys: string) =>
      services(
        `shop: { image: shop, ports: [3000:3000], ${keys} }`,
        'shop-api: { image: api, ports: [80:80] }',
      );
    await expect(init(text(''), SERVER)).rejects.toThrow('either shop or shop-api');
    expect((await init(text('depends_on: [shop-api]'), SERVER)).keys).toEqual({
      shop: { route: '/', port: 3000 },
    });
  });
});

it.each([
  ['', 'none'],
  ['volumes: ["files:/files:ro"]', 'none'],
  ['volumes: [files:/files]', 'requests wait while it restarts, because it writes to /files'],
  ['volumes: [files:/files], scale: 2', 'none'],
  ['volumes: [files:/files], deploy: { update_config: { order: start-first } }', 'none'],
])('reports the downtime of nodes with %j', async (keys, effect) => {
  expect((await init(services(`web: { build: ., ${keys} }`, 'db: { image: postgres }'))).downtimes).toEqual([
    { service: 'web', runsAs: 'nodes', effect },
    { service: 'db', runsAs: 'container', effect: 'unavailable until its successor has started' },
  ]);
});

it.each([
  ['uploads', '/app/media', 'db: { image: postgres }', true],
  ['what may be SQLite', '/app/storage', 'db: { image: redis }', false],
  ['unknown data', '/app/data', 'db: { image: postgres }', false],
  [
    "its worker's data",
    '/app/data',
    'db: { image: mysql }; jobs: { image: shop, volumes: ["v:/app/data"] }',
    true,
  ],
  [
    'code',
    '/var/www/html',
    'db: { image: mysql }; cron: { image: shop, volumes: ["v:/var/www/html"] }',
    false,
  ],
])('decides whether nodes overlap on a volume with %s', async (_, path, others, overlaps) => {
  const web = `web: { image: shop, ports: ["80:80"], volumes: ["v:${path}"] }`;
  const { downtimes } = await init(services(web, ...others.split('; ')));
  expect(downtimes[0]?.effect === 'none').toBe(overlaps);
});

it("names a second service that expects the host's proxy", async () => {
  const { output } = await init(
    services(
      'web: { image: shop, ports: ["127.0.0.1:3000:3000"] }',
      'events: { image: events, ports: ["127.0.0.1:4000:4000"] }',
    ),
    SERVER,
  );
  expect(output).toContain('init --service events --route');
});

it.each([true, false, undefined])(
  'offers HTTPS for a public host, and records the reply %s',
  async (reply) => {
    const { data, output } = await init(services(WEB), {
      ...SERVER,
      route: 'example.com',
      offer: async () => reply,
    });
    expect(mappingAt(data['x-rollcall'])['https']).toBe(reply);
    expect(output.includes('without encryption')).toBe(reply === undefined);
  },
);

it("warns about development settings in production's variables, without their secrets", async () => {
  const files = { '.env': 'DEBUG=1\nDB_URL=postgres://app:hunter2@localhost/app' };
  const { output } = await init('', SERVER, files);
  expect(output).toMatch(/do not survive a deploy.*DEBUG=1.*localhost in DB_URL/s);
  expect(output).not.toContain('hunter2');
  expect((await init('', SERVER, { ...files, '.env.production': 'DEBUG=0' })).output).not.toMatch(
    /DEBUG=|localhost/,
  );
});

it('does not take an empty VIRTUAL_HOST for a proxy', async () => {
  const { keys } = await init(
    services(WEB, 'api: { build: ., expose: [81], environment: { VIRTUAL_HOST: } }'),
  );
  expect(keys['api']).toEqual({ port: 81 });
});
