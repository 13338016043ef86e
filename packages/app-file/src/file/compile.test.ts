import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { compileApp } from './compile.ts';
import { commandWords } from './extension.ts';
import { problemLines } from './problems.ts';
import { parseDuration } from './values.ts';

/** Compiles services as `docker compose config` prints them. */
const compile = (services: object, top: object = {}) => compileApp({ name: 'shop', services, ...top });
const web = (keys: object = {}, own: object | null = {}) => ({
  web: { image: 'shop:1', ...keys, 'x-rollcall': own },
});
const problemsOf = (services: object, top?: object) =>
  compile(services, top).problems.map(({ path, reason }) => `${path.join('.')} ${reason}`);
const serviceOf = (services: object, name = 'web', top?: object) => {
  const { app, problems } = compile(services, top);
  expect(problems).toEqual([]);
  return app?.services.find(({ service }) => service === name);
};

it('rejects different builds of one image', () => {
  const build = { context: '/shop' };
  const withJobs = (keys: object) => problemsOf({ ...web({ build }), jobs: { image: 'shop:1', ...keys } });
  expect([withJobs({}), withJobs({ build: { ...build } })]).toEqual([[], []]);
  expect(withJobs({ build: { ...build, target: 'jobs' } })).toEqual([
    expect.stringContaining('services.jobs.image is also the image of web'),
  ]);
});

it.each([
  [{ condition: 'none' }, 'no'],
  [{ delay: '5s' }, 'always'],
  [{ condition: 'on-failure', max_attempts: 3, window: '2m0s' }, 'on-failure:3'],
])('the restart_policy %j overrides restart, and nodes accept both', (restart_policy, policy) => {
  const keys = { restart: 'no', deploy: { restart_policy } };
  const services = { ...web(keys), db: { image: 'db', ...keys } };
  expect(serviceOf(services, 'db')?.spec.extras?.restartPolicy).toBe(policy);
  expect(serviceOf(services)?.spec).toEqual(serviceOf(web())?.spec);
});

it('a service restarts with its dependency, but not because of a link', () => {
  const depends_on = { db: { condition: 'service_started', restart: true } };
  const restarts = (links: string[]) =>
    serviceOf({ ...web({ depends_on, links }), db: { image: 'db' } })?.dependsOn[0]?.restarts;
  expect([restarts([]), restarts(['db'])]).toEqual([true, undefined]);
});

describe('a service with x-rollcall', () => {
  it.each([
    [2, 2],
    [0, 500],
  ])('with a parallelism of %i replaces up to %i nodes at a time', (parallelism, updateParallelism) => {
    const service = serviceOf(web({ deploy: { update_config: { parallelism } } }));
    expect(service?.spec).toMatchObject({ extras: { updateParallelism } });
  });

  it('becomes nodes', () => {
    const keys = {
      environment: { A: 'a', FROM_SHELL: null },
      deploy: { replicas: 3, resources: { limits: { memory: '104857600', cpus: 0.5 } } },
      stop_grace_period: '1m30s',
    };
    const own = {
      route: 'Shop.example.com, /api',
      port: 8000,
      check: '/up',
      'before-deploy': 'bin/migrate up',
    };
    expect(serviceOf(web(keys, own))).toMatchObject({ role: 'backend', count: 3 });
    expect(serviceOf(web(keys, own))?.spec).toEqual({
      service: 'web',
      isFromFile: true,
      env: {
        A: 'a',
        ROLLCALL_PORT: '8000',
        ROLLCALL_CHECK: '/up',
        ROLLCALL_DRAIN_SECONDS: '90',
        ROLLCALL_STOP_SECONDS: '90',
      },
      routes: ['shop.example.com', '/api'],
      beforeDeploy: ['bin/migrate', 'up'],
      memory: 104_857_600,
      cpus: 0.5,
      extras: {},
    });
  });

  it.each([
    ['a worker', '1m', 'none'],
    ['a short grace period', '0s', 80],
  ])('keeps the default time to exit for %s', (_, grace, port) => {
    expect(serviceOf(web({ stop_grace_period: grace }, { port }))?.spec.env).not.toHaveProperty(
      'ROLLCALL_STOP_SECONDS',
    );
  });

  it('may leave it empty', () => {
    expect(serviceOf(web({}, null))).toMatchObject({ role: 'backend', count: 1 });
  });

  it('accepts other letter cases, underscores, and interpolated values', () => {
    const { app } = compile(
      { web: { image: 'a', 'x-Rollcall': { Port: ' 80 ', before_deploy: ['a b'] } } },
      { 'x-rollcall': { HTTPS: 'Yes', https_port: '8443', host: 'deploy@example.com' } },
    );
    expect(app?.cluster).toEqual({ https: true, 'https-port': 8443, host: 'ssh://deploy@example.com' });
    expect(app?.services[0]?.spec).toMatchObject({ env: { ROLLCALL_PORT: '80' }, beforeDeploy: ['a b'] });
  });

  it('lets an override file remove the route and the hook', () => {
    const spec = serviceOf(web({}, { route: '', 'before-deploy': '' }))?.spec;
    expect([spec?.routes, spec?.beforeDeploy]).toEqual([undefined, undefined]);
  });

  it('has a line for each value of a setting', () => {
    const set = { 'max-body': '10MB', compress: true, 'response-header': ['A: 1', 'B: 2'] };
    expect(serviceOf(web({}, { set }))?.settings).toEqual([
      'max-body=10MB',
      'compress=on',
      'response-header=A: 1',
      'response-header=B: 2',
    ]);
  });

  it('splits an entrypoint into the program and its arguments', () => {
    const spec = serviceOf(web({ entrypoint: ['tini', '--'], command: ['serve'] }))?.spec;
    expect(spec).toMatchObject({
      entrypoint: 'tini',
      command: ['--', 'serve'],
      extras: { entrypointArguments: ['--'] },
    });
    expect(serviceOf(web({ entrypoint: [], command: ['serve'] }))?.spec.entrypoint).toBe('');
  });
});

describe('a service without x-rollcall', () => {
  it('is a plain container with the volume that Compose would give it', () => {
    const db = {
      image: 'postgres:17',
      volumes: [{ type: 'volume', source: 'data', target: '/data/', volume: {} }],
      ports: [{ mode: 'ingress', host_ip: '127.0.0.1', target: 5432, published: '5433', protocol: 'tcp' }],
    };
    expect(serviceOf({ ...web(), db }, 'db', { volumes: { data: { name: 'shop_data' } } })).toMatchObject({
      role: 'plain',
      spec: {
        volumes: { '/data': 'shop_data:/data' },
        extras: { ports: [{ target: '5432/tcp', address: '127.0.0.1', hostPort: '5433' }] },
      },
    });
  });

  it('is a job if another service waits for it to complete', () => {
    const dependent = web({ depends_on: { migrate: { condition: 'service_completed_successfully' } } });
    const spec = serviceOf({ ...dependent, migrate: { image: 'a', restart: 'always' } }, 'migrate')?.spec;
    expect(spec).toMatchObject({ isJob: true, extras: { restartPolicy: 'no' } });
  });
});

it.each<[object, object, string]>([
  [web({ network_mode: 'host' }), {}, 'services.web.network_mode is not supported: only a plain container'],
  [web({ pre_start: [{}] }), {}, 'services.web.pre_start is not supported: use x-rollcall.before-deploy'],
  [
    web({ volumes: [{ type: 'volume', target: '/a', volume: { subpath: '../b' } }] }),
    {},
    'volumes.volume.subpath must be',
  ],
  [web({ restart: 'never' }), {}, 'services.web.restart must be no, always'],
  [web({ environment: { ROLLCALL_ROUTE: '/' } }), {}, 'ROLLCALL_ROUTE is not allowed: use x-rollcall.route'],
  [web({ labels: { 'rollcall.role': 'a' } }), {}, 'services.web.labels has rollcall.role'],
  [web({ configs: [{ source: 'a', mode: '0999' }] }), {}, 'services.web.configs.mode must be a file mode'],
  [web({}, { rout: '/' }), {}, 'services.web.x-rollcall.rout is unknown; did you mean route?'],
  [web({}, { route: ['a.test'] }), {}, 'x-rollcall.route must be one string'],
  [
    web({}, { route: 'a_b.test' }),
    {},
    'x-rollcall.route is not allowed: a host name cannot contain an underscore',
  ],
  [web({}, { route: '/', port: 'none' }), {}, 'x-rollcall.route is not allowed for a worker'],
  [web({}, { port: 0 }), {}, 'x-rollcall.port must be a port'],
  [web({}, { check: 'up' }), {}, 'x-rollcall.check must be tcp, or a path'],
  [web({}, { set: { a: 'b\nallow-from=0.0.0.0/0' } }), {}, 'x-rollcall.set.a must be a single line'],
  [{ web: { image: 'a', 'x-rollcall': 'yes' } }, {}, 'services.web.x-rollcall must be a mapping'],
  [
    { ...web(), api: { image: 'a', 'x-rolcall': {} } },
    {},
    'services.api.x-rolcall is unknown; did you mean x-rollcall?',
  ],
  [
    { ...web(), db: { image: 'a', scale: 2, ports: [{ target: 1, published: '1' }] } },
    {},
    'services.db.scale cannot exceed 1',
  ],
  [{ ...web(), ha: { image: 'a' } }, {}, 'services.ha is reserved'],
  [
    { ...web({}, { route: '/' }), api: web({}, { route: '/' }).web },
    {},
    'has /, which is also a route of web',
  ],
  [{ db: { image: 'a' } }, {}, 'services has no service with x-rollcall'],
  [web(), { secrets: { key: { external: true } } }, 'secrets.key.external is not supported'],
  [web(), { 'x-rollcall': { host: 'http://a b' } }, 'x-rollcall.host must be an address'],
  [web(), { 'x-rollcall': { 'https-port': 8443 } }, 'x-rollcall.https-port requires https: true'],
  [web(), { name: 'default' }, 'name must be at most 40'],
])('rejects by name: %#', (services, top, expected) => {
  expect(problemsOf(services, top)).toEqual([expect.stringContaining(expected)]);
});

it('reports all problems at once, each with the file that has the key', () => {
  const files = [
    { path: '/app/compose.yaml', text: 'x-a: &a {models: a}\nservices: {web: {<<: *a, x-rollcall: {}}}' },
    { path: '/app/staging.yaml', text: 'services: {web: {provider: a}}\nx-rollcall: {region: 1}' },
  ];
  const { problems } = compile(web({ models: 'a', provider: 'a' }), parse('x-rollcall: {region: 1}'));
  expect(problemLines(problems, files, '/app')).toEqual([
    expect.stringMatching(/^staging.yaml: x-rollcall.region is unknown; the keys are host, /),
    'compose.yaml: service web: models is not supported: remove it',
    'staging.yaml: service web: provider is not supported: remove it',
  ]);
});

it('takes the port of a node from `ports`, and does not publish it', () => {
  const { spec } = serviceOf(web({ ports: [{ target: 5000, published: '8001' }] })) ?? {};
  expect([spec?.env['ROLLCALL_PORT'], spec?.extras?.ports]).toEqual(['5000', undefined]);
});

it('runs a service with `plain` as a plain container, whose name may be long', () => {
  const name = 'subscription-consumer-for-generic-metrics';
  const services = { [name]: web({}, { route: '/', plain: true }).web };
  expect(serviceOf(services, name)).toMatchObject({ role: 'plain' });
});

it('does not let an invalid key hide a conflict', () => {
  const services = { ...web({ cpus: 'all' }, { route: '/' }), api: web({}, { route: '/', port: 0 }).web };
  expect(problemsOf(services).join()).toMatch(/web.cpus .*api.x-rollcall.port .*also a route of web/);
});

describe('properties', () => {
  const options = { numRuns: 300 };

  it('any value under a key is compiled or rejected, and is never repeated in a problem', () => {
    const keys = [
      'environment',
      'deploy',
      'volumes',
      'healthcheck',
      'user',
      'command',
      'secrets',
      'depends_on',
    ];
    const own = ['port', 'check', 'before-deploy', 'set'];
    const value = fc.oneof(
      fc.constantFrom<unknown>('s3cret', ['s3cret'], { a: 's3cret' }, null, 80),
      fc.jsonValue(),
    );
    let compiled = 0;
    fc.assert(
      fc.property(
        fc.constantFrom(...keys),
        value,
        fc.constantFrom(...own),
        value,
        (key, one, ownKey, other) => {
          const { app, problems } = compile(web({ [key]: one }, { [ownKey]: other }));
          expect(app === undefined).toBe(problems.length > 0);
          expect(JSON.stringify(problems)).not.toContain('s3cret');
          if (app) compiled += 1;
        },
      ),
      options,
    );
    expect(compiled).toBeGreaterThan(15);
  });

  it('a duration is the sum of its parts', () => {
    fc.assert(
      fc.property(fc.nat(99), fc.nat(59), fc.nat(59_999), (hours, minutes, ms) => {
        expect(parseDuration(`${hours}h${minutes}m${ms / 1000}s`)).toBe(
          hours * 3_600_000 + minutes * 60_000 + ms,
        );
      }),
      options,
    );
    expect(['', '5', '5 s', '1d', '-1s'].map(parseDuration)).toEqual(Array(5).fill(undefined));
  });

  it('a command line reaches a shell unchanged unless it consists of plain words', () => {
    const word = fc.stringMatching(/^[a-z./-]{1,8}$/);
    const syntax = fc.constantFrom('&&', '"a b"', '$HOME', '*', '\nb', ';', '>a', '~');
    fc.assert(
      fc.property(fc.array(word, { minLength: 1 }), syntax, (words, extra) => {
        expect(commandWords(` ${words.join('  ')}\n`)).toEqual(words);
        const line = `${words.join(' ')} ${extra}`;
        expect(commandWords(line)).toEqual(['/bin/sh', '-ec', line]);
      }),
      options,
    );
    expect(commandWords('A=1 migrate')[0]).toBe('/bin/sh');
  });
});

describe('x-rollcall.swarm', () => {
  it.each([
    [true, {}],
    ['Yes', {}],
    [false, undefined],
    [
      { Hosts: { two: 'deploy@two' }, mtu: '1450' },
      { hosts: { two: 'ssh://deploy@two' }, mtu: 1450 },
    ],
  ])('%j is read as %j', (swarm, expected) => {
    expect(compile(web(), { 'x-rollcall': { swarm } }).app?.cluster).toEqual({ swarm: expected });
  });

  it.each(['all', ''])('accepts the bind %j of a single server', (bind) => {
    expect(problemsOf(web(), { 'x-rollcall': { swarm: true, bind } })).toEqual([]);
  });

  it.each([
    ['ha_80', 'is reserved'],
    ['HA_pull', 'is reserved'],
    ['My.jobs', 'has the same name as my-jobs'],
  ])('only a Swarm rejects a service named %s', (name, reason) => {
    const worker = web({}, { port: 'none' }).web;
    const services = { ...web(), 'my-jobs': worker, ha_proxy: worker, [name]: worker };
    expect(problemsOf(services, {})).toEqual([]);
    expect(problemsOf(services, { 'x-rollcall': { swarm: true } })).toEqual([
      expect.stringContaining(`${name} ${reason}`),
    ]);
  });

  it.each([
    [{ swarm: { registry: 'team/shop' } }, 'swarm.registry must be a repository'],
    [{ swarm: { registry: 'example.com/shop:1' } }, 'swarm.registry must be a repository'],
    [{ swarm: { encrypt: true } }, 'did you mean'],
    [{ swarm: true, bind: '127.0.0.1' }, 'bind is not supported with swarm'],
    [{ swarm: true, balancers: 2 }, 'balancers is not supported with swarm'],
  ])('%j is rejected', (keys, reason) => {
    expect(problemsOf(web(), { 'x-rollcall': keys })).toEqual([expect.stringContaining(reason)]);
  });
});
