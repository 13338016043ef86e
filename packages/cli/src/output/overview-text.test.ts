import { foundBalancer, foundContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import type { ReadStatus } from '../../../deploy/src/state/node-status.ts';
import { buildOverview, type Observations } from '../../../deploy/src/state/overview/overview.ts';
import { overviewText, routesText } from './overview-text.ts';

function status(node: string, more: Partial<ReadStatus> = {}): ReadStatus {
  return { node, boot: 'b1', role: 'backend', phase: 'running', members: [], roleStatus: null, ...more };
}

const server = { service: 'web', boot: 'b1', state: 'ready', up: true, inFlight: 0, suspect: false };
const plain = { services: [{ service: 'web', routes: ['/'] }], refusedClaims: [], stories: {} };
const published = { bind: '0.0.0.0', http: 8080, stats: 1936 };

const seen: Observations = {
  containers: [
    foundBalancer('ha', published),
    foundBalancer('ha2'),
    foundContainer('s1'),
    foundContainer('s2', { state: 'exited' }),
    foundContainer('s3'),
  ],
  exitCodes: new Map([['id-s2', 137]]),
  problems: new Map([['id-s3', 'the app is not ready: 500']]),
  statuses: new Map([
    [
      'id-ha',
      status('ha', {
        role: 'balancer',
        members: [{ name: 'removed', address: '10.0.0.9', status: 'leaving' }],
        roleStatus: {
          servers: [
            { ...server, node: 's1', inFlight: 3 },
            { ...server, node: 's2', up: false, suspect: true },
            { ...server, node: 's3', state: 'maint', inFlight: 1 },
            { ...server, node: 'far' },
            { ...server, node: 'removed', state: 'maint' },
          ],
          refused: [{ name: 'bad%20name', reason: 'its name is not allowed' }],
          templateProblem: 'my.cfg.hbs:2:3: unknown variable',
          ...plain,
        },
      }),
    ],
    ['id-ha2', undefined],
    ['id-s1', status('s1')],
    ['id-s3', status('s3', { phase: 'draining', problem: 'the app is not ready: 500' })],
  ]),
};

describe('the overview', () => {
  const overview = buildOverview('rollcall', seen);

  it('has what the engine runs, and how each balancer sees it', () => {
    expect(overview.nodes.map(({ node, container: made }) => [node, made?.state, made?.exitCode])).toEqual([
      ['ha', 'running', null],
      ['ha2', 'running', null],
      ['s1', 'running', null],
      ['s2', 'exited', 137],
      ['s3', 'running', null],
      ['far', undefined, undefined],
    ]);
    expect(overview.nodes.map(({ seenBy }) => seenBy)).toEqual([
      {},
      {},
      { ha: { state: 'ready', up: true, inFlight: 3, suspect: false }, ha2: null },
      { ha: { state: 'ready', up: false, inFlight: 0, suspect: true }, ha2: null },
      { ha: { state: 'maint', up: true, inFlight: 1, suspect: false }, ha2: null },
      { ha: { state: 'ready', up: true, inFlight: 0, suspect: false }, ha2: null },
    ]);
  });

  it('names rejected members and problems', () => {
    expect(overview.refused).toEqual([{ by: 'ha', name: 'bad%20name', reason: 'its name is not allowed' }]);
    expect(overview.problems).toEqual([
      { node: 'ha', problem: 'my.cfg.hbs:2:3: unknown variable' },
      { node: 's3', problem: 'the app is not ready: 500' },
    ]);
  });

  it('is printed like this', () => {
    expect(String(overviewText(overview, new Date(90_000), (_colour, text) => text))).toBe(
      `BALANCER  CONTAINER  IMAGE             AGE    ADDRESSES
ha        running    rollcall/haproxy  1 min  http://127.0.0.1:8080/  dashboard http://127.0.0.1:1936/rollcall
ha2       running    rollcall/haproxy  1 min  -

NODE  CONTAINER           IMAGE     AGE    AT ha                         AT ha2
s1    running             my-app:1  1 min  up, 3 in flight               -
s2    exited (137)        my-app:1  1 min  down, unreachable             -
s3    running, draining   my-app:1  1 min  out of rotation, 1 in flight  -
far   not on this engine  -         -      up                            -

Rejected members
  bad%20name (at ha): its name is not allowed

Problems
  ha: my.cfg.hbs:2:3: unknown variable
  s3: the app is not ready: 500
`,
    );
  });
});

describe('with several services', () => {
  const place = { ...published, tcp: { 6000: 6001 } };
  const roleStatus = {
    servers: [
      { ...server, node: 's1' },
      { ...server, node: 'db1', service: 'db' },
    ],
    services: [
      { service: 'db', routes: ['tcp:5432', 'tcp:6000'] },
      { service: 'web', routes: ['/', 'a.example/x'] },
    ],
    refused: [],
    refusedClaims: [{ service: 'shop', route: '/', reason: 'is held by web', heldBy: 'web' }],
    stories: {},
  };
  const overview = buildOverview('blue', {
    containers: [
      foundBalancer('ha', place),
      foundContainer('db1', { service: 'db' }),
      foundContainer('s1'),
      foundContainer('shop1', { service: 'shop' }),
    ],
    problems: new Map(),
    exitCodes: new Map(),
    statuses: new Map([['id-ha', status('ha', { role: 'balancer', roleStatus })]]),
  });

  it('has the routes of each, and the rejected ones', () => {
    expect(overview.nodes.map(({ service }) => service)).toEqual([null, 'db', 'web', 'shop']);
    expect(overview.services).toEqual([
      { service: 'db', routes: { ha: ['tcp:5432', 'tcp:6000'] } },
      { service: 'shop', routes: { ha: [] } },
      { service: 'web', routes: { ha: ['/', 'a.example/x'] } },
    ]);
    expect(overview.refusedRoutes).toEqual([
      { by: 'ha', service: 'shop', route: '/', reason: 'is held by web', heldBy: 'web' },
    ]);
    expect(overview.unpublished).toEqual([{ balancer: 'ha', service: 'db', port: 5432 }]);
  });

  it('is printed like this', () => {
    expect(String(overviewText(overview, new Date(90_000), (_colour, text) => text))).toBe(
      `BALANCER  CONTAINER  IMAGE             AGE    ADDRESSES
ha        running    rollcall/haproxy  1 min  http://127.0.0.1:8080/  dashboard http://127.0.0.1:1936/rollcall  tcp:6000 at 127.0.0.1:6001

SERVICE db  tcp:5432, tcp:6000
NODE  CONTAINER  IMAGE     AGE    AT ha
db1   running    my-app:1  1 min  up

SERVICE shop  no route
NODE   CONTAINER  IMAGE     AGE    AT ha
shop1  running    my-app:1  1 min  -

SERVICE web  /, a.example/x
NODE  CONTAINER  IMAGE     AGE    AT ha
s1    running    my-app:1  1 min  up

Rejected routes
  / for shop (at ha): it is held by web

Unpublished ports
  5432 for db (at ha): it is unreachable from outside the cluster's network; \`rollcall up --publish 5432\` publishes it and recreates the balancers
`,
    );
  });
});

it('shows services without nodes, and nodes that were started by hand', () => {
  const placeholder = foundContainer('shop1', { service: 'shop', state: 'created', isPlaceholder: true });
  const hand = foundContainer('my-node', { service: undefined, state: 'restarting', isByHand: true });
  const overview = buildOverview('blue', {
    containers: [foundBalancer('ha'), placeholder, hand],
    exitCodes: new Map([['id-my-node', 78]]),
    statuses: new Map([
      [
        'id-ha',
        status('ha', {
          role: 'balancer',
          roleStatus: {
            ...plain,
            servers: [],
            refused: [],
            services: [{ service: 'api', routes: ['/api'] }],
          },
        }),
      ],
    ]),
    problems: new Map([['id-my-node', 'it keeps exiting, with exit code 78, 3 times: a wrong port']]),
  });
  expect(String(overviewText(overview, new Date(90_000), (_colour, text) => text))).toBe(
    `BALANCER  CONTAINER  IMAGE             AGE    ADDRESSES
ha        running    rollcall/haproxy  1 min  -

SERVICE api  /api  (no nodes: \`rollcall down --service api\` removes the service)

SERVICE shop  no route  (no nodes: \`rollcall scale 1 --service shop\` starts one, \`rollcall down --service shop\` removes the service)
NODE   CONTAINER    IMAGE     AGE    AT ha
shop1  placeholder  my-app:1  1 min  -

UNKNOWN SERVICE
NODE     CONTAINER                   IMAGE     AGE    AT ha
my-node  restarting (78), unmanaged  my-app:1  1 min  -

Problems
  my-node: it keeps exiting, with exit code 78, 3 times: a wrong port
`,
  );
});

it('shows the routes of a service for each balancer when they differ', () => {
  expect(String(routesText({ ha: ['/a', '/b'], ha2: ['/a', '/b'] }))).toBe('/a, /b');
  expect(String(routesText({ ha: ['/a'], ha2: [], ha3: null }))).toBe(
    'at ha: /a; at ha2: no route; at ha3: unknown',
  );
  expect(String(routesText({}))).toBe('no balancer is running');
});

it('ignores the status of another Rollcall', () => {
  const statuses = new Map([['id-ha', status('ha', { roleStatus: { servers: 'none' } })]]);
  const containers = [foundBalancer('ha'), foundContainer('s1')];
  const { nodes } = buildOverview('rollcall', {
    containers,
    problems: new Map(),
    exitCodes: new Map(),
    statuses,
  });
  expect(nodes[1]?.seenBy).toEqual({ ha: null });
});

it('abbreviates many routes without hiding that the balancers differ', () => {
  const routes = Array.from({ length: 1500 }, (_, index) => `/${index}`);
  expect(String(routesText({ ha: routes, ha2: routes }))).toBe(
    '/0, /1, /2, /3, /4 and 1495 more (`rollcall ps --json` lists all)',
  );
  expect(String(routesText({ ha: [...routes, '/a'], ha2: [...routes, '/b'] }))).toMatch(
    /^at ha: \/a, .*; at ha2: \/b, /,
  );
});

it.each([
  ['without a host name', { hosts: [] }, '/', '/etc/rollcall/pages', true],
  ['with custom certificates', { hosts: [] }, '/', '/etc/rollcall/certificates', false],
  ['with a host name', { hosts: [{ host: 'a.org' }] }, 'a.org', '/etc/rollcall/pages', false],
  ['that is disabled', undefined, '/', '/etc/rollcall/pages', false],
])('notes a missing certificate only if needed: HTTPS %s', (_, https, route, path, isNoted) => {
  const roleStatus = {
    ...plain,
    servers: [],
    refused: [],
    services: [{ service: 'web', routes: [route] }],
    ...(https && { https }),
  };
  const overview = buildOverview('blue', {
    ...seen,
    containers: [
      { ...foundBalancer('ha'), mounts: [{ type: 'bind', source: '/srv', path, isWritable: false }] },
    ],
    statuses: new Map([['id-ha', status('ha', { role: 'balancer', roleStatus })]]),
  });
  expect(
    String(overviewText(overview, new Date(), (_color, text) => text)).includes('no route has a host name'),
  ).toBe(isNoted);
});

it('suggests `deploy` for an unpublished port on a Swarm', () => {
  const unpublished = [{ balancer: 'ha', service: 'db', port: 5432 }];
  const overview = { ...buildOverview('blue', seen), unpublished, machines: [] };
  expect(String(overviewText(overview, new Date(0), (_colour, text) => text))).toContain(
    'x-rollcall.route, `rollcall deploy` publishes it',
  );
});

it('shows containers with the same node name under their container names', () => {
  const overview = buildOverview('blue', {
    containers: [
      foundContainer('app', { id: 'a', name: 'old', state: 'exited', isByHand: true }),
      foundContainer('app', { id: 'b', name: 'new', isByHand: true }),
    ],
    exitCodes: new Map([['a', 137]]),
    statuses: new Map([['b', status('app')]]),
    problems: new Map([['a', 'it exited with exit code 137']]),
  });
  const text = String(overviewText(overview, new Date(0), (_color, each) => each));
  expect(text).toMatch(/^old +exited \(137\).*\nnew \(app\) +running/m);
  expect(text).toContain('Problems\n  old: it exited with exit code 137\n');
});
