import type { ServiceRoute } from '@rollcall/membership';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { registered, upFrom } from '../examples.ts';
import { backendFor, type RegisteredServer } from '../server.ts';
import { type RoutingInput, routingOf } from './routing.ts';

/** Creates a node of a service that requests routes, each written as `ROUTE SINCE`. */
function node(
  name: string,
  service: string,
  routes: string[],
  more: Partial<RegisteredServer> = {},
): RegisteredServer {
  const parsed = routes.map((each): ServiceRoute => {
    const [route = '', since] = each.split(' ');
    return { route, since: Number(since) };
  });
  return registered(name, { service, routes: parsed, backend: backendFor(service, parsed), ...more });
}

const routing = (servers: readonly RegisteredServer[], more: Partial<RoutingInput> = {}) =>
  routingOf({
    servers,
    away: [],
    isUp: () => undefined,
    ownPorts: [80, 1936, 7946, 7373],
    routeMap: undefined,
    configured: undefined,
    unavailable: new Map(),
    inMaintenance: new Set(),
    ...more,
  });
const s1Is = (up: boolean) => upFrom({ 'web/s1': up });
const routesOf = (...input: Parameters<typeof routing>) => Object.fromEntries(routing(...input).routeMap);

it('each service gets what it requests, by host, path and port', () => {
  const servers = [
    node('s1', 'web', ['/ 0']),
    node('s2', 'shop', ['shop.example.com 5', '/shop 5', 'api.example.com/v1 5']),
    node('s3', 'db', ['tcp:5432 5']),
  ];
  const { routeMap, granted, rejected } = routing(servers);
  expect(Object.fromEntries(routeMap)).toEqual({
    '/': 'web',
    'shop.example.com/': 'shop',
    '/shop/': 'shop',
    'api.example.com/v1/': 'shop',
    'tcp:5432': 'tcp:db',
  });
  expect(Object.fromEntries(granted)).toEqual({
    db: ['tcp:5432'],
    shop: ['/shop', 'api.example.com/v1', 'shop.example.com'],
    web: ['/'],
  });
  expect(rejected).toEqual([]);
});

describe('when two services request the same route', () => {
  const older = node('s1', 'web', ['/ 3', '/a 3']);
  const younger = node('s2', 'shop', ['/ 4', '/b 4']);

  it('the earlier service gets it, and the other keeps its remaining routes', () => {
    const { routeMap, rejected } = routing([younger, older]);
    expect(Object.fromEntries(routeMap)).toEqual({ '/': 'web', '/a/': 'web', '/b/': 'shop' });
    expect(rejected).toEqual([
      {
        service: 'shop',
        route: '/',
        heldBy: 'web',
        nodes: ['s2'],
        reason: 'belongs to web, which requested it first',
      },
    ]);
  });
  it('the first by name gets it if both requested it at the same time', () => {
    const { routeMap, rejected } = routing([older, node('s2', 'shop', ['/ 3'])]);
    expect(routeMap.get('/')).toBe('shop');
    expect(rejected).toMatchObject([{ reason: 'belongs to shop, which requested it at the same time' }]);
  });
  it('the earliest time of its nodes counts', () => {
    expect(routesOf([older, younger, node('s3', 'shop', ['/ 1'])])['/']).toBe('shop');
  });
  it.each<[string, Partial<RegisteredServer>, Partial<RoutingInput>]>([
    ['is drained', { mode: 'maint' }, {}],
    ['has failed, and HAProxy does not reach it', { failedSince: 1 }, { isUp: s1Is(false) }],
  ])('one whose last node %s loses it, without a rejection', (_, more, input) => {
    const { routeMap, rejected } = routing([{ ...older, ...more }, younger], input);
    expect(Object.fromEntries(routeMap)).toEqual({ '/': 'shop', '/a/': 'web', '/b/': 'shop' });
    expect(rejected).toEqual([]);
  });
  it.each<[string, Partial<RegisteredServer>, Partial<RoutingInput>]>([
    ["HAProxy's check finds down for the moment", {}, { isUp: s1Is(false) }],
    ['has failed, but is reached', { failedSince: 1 }, { isUp: s1Is(true) }],
  ])('one whose last node %s keeps it', (_, more, input) => {
    expect(routesOf([{ ...older, ...more }, younger], input)['/']).toBe('web');
  });
  it.each<[string, Partial<RegisteredServer>, Partial<RoutingInput>]>([
    ['has failed', { failedSince: 1 }, {}],
    ['has failed, and HAProxy does not reach it', { failedSince: 1 }, { isUp: s1Is(false) }],
    ['is drained', { mode: 'maint' }, {}],
  ])('a node that %s does not count while others of its service are there', (_, more, input) => {
    const comesBack = node('s3', 'web', ['/ 9', '/a 9']);
    const { routeMap, rejected } = routing([{ ...older, ...more }, comesBack, younger], input);
    expect(routeMap.get('/')).toBe('shop');
    expect(rejected).toMatchObject([{ service: 'web', route: '/', nodes: ['s1', 's3'] }]);
  });
  it('a draining node counts for the service that has the route, as others may not know its time yet', () => {
    const successor = node('s3', 'web', ['/ 9']);
    const servers = [{ ...older, mode: 'maint' as const }, successor, younger];
    expect(routesOf(servers, { routeMap: new Map([['/', 'web']]) })['/']).toBe('web');
    expect(routesOf(servers, { routeMap: new Map([['/', 'shop']]) })['/']).toBe('shop');
  });
  it('a failed node that is down does not count while another failed one is up', () => {
    const failed = [older, node('s3', 'web', ['/ 9'])].map((each) => ({ ...each, failedSince: 1 }));
    expect(routesOf([...failed, younger], { isUp: s1Is(false) })['/']).toBe('shop');
  });
  it('an older service that returns waits until HAProxy has a backend for it', () => {
    const { routeMap, rejected } = routing([older, younger], { configured: new Set(['shop']) });
    expect(Object.fromEntries(routeMap)).toEqual({ '/': 'shop', '/b/': 'shop' });
    expect(rejected).toEqual([]);
  });
});

describe('no service gets', () => {
  it.each([80, 1936, 7946, 7373])("the balancer's own port %d", (port) => {
    const { routeMap, rejected } = routing([node('s1', 'db', [`tcp:${port} 1`, 'tcp:5432 1'])]);
    expect([...routeMap]).toEqual([['tcp:5432', 'tcp:db']]);
    expect(rejected).toEqual([
      {
        service: 'db',
        route: `tcp:${port}`,
        reason: 'uses a port that the balancer itself needs',
        nodes: ['s1'],
      },
    ]);
  });
  it('a port or a backend that HAProxy cannot run', () => {
    const servers = [node('s1', 'db', ['tcp:5432 1', 'tcp:5433 1']), node('s2', 'shop', ['/shop 1'])];
    const unavailable = new Map([
      ['*:5432', 'is unavailable: in use'],
      ['shop', 'is not supported by /own.hbs'],
    ]);
    const { routeMap, rejected } = routing(servers, { unavailable });
    expect([...routeMap.keys()]).toEqual(['tcp:5433']);
    expect(rejected.map(({ route, reason }) => `${route} ${reason}`)).toEqual([
      'tcp:5432 is unavailable: in use',
      '/shop is not supported by /own.hbs',
    ]);
  });
  it('a service without a backend does not keep a route from others', () => {
    const servers = [node('s1', 'blog', ['/ 1']), node('s2', 'web', ['/ 5'])];
    expect(routesOf(servers, { unavailable: new Map([['blog', 'has no place']]) })).toEqual({
      '/': 'web',
    });
  });
});

describe('for any routes of the nodes', () => {
  const anyRoute = fc.record({
    route: fc.constantFrom('/', '/a', 'x.example', 'x.example/a'),
    since: fc.integer({ min: 0, max: 3 }),
  });
  const anyNode = fc.record({
    name: fc.constantFrom('s1', 's2', 's3', 's4', 's5'),
    service: fc.constantFrom('web', 'shop', 'blog'),
    mode: fc.constantFrom('ready', 'maint' as const),
    routes: fc.uniqueArray(anyRoute, { selector: ({ route }) => route }),
  });
  const nodes = fc
    .uniqueArray(anyNode, { selector: ({ name }) => name })
    .map((all) => all.map(({ name, ...more }) => registered(name, { ...more, backend: more.service })));

  it('each route has one service that requests it, and the order of the nodes does not matter', () => {
    fc.assert(
      fc.property(nodes, (servers) => {
        const { routeMap, granted } = routing(servers);
        const asked = new Set(servers.flatMap(({ routes }) => routes.map(({ route }) => route)));
        expect(routeMap.size).toBe(asked.size);
        for (const [service, each] of granted)
          for (const route of each)
            expect(
              servers.some((it) => it.service === service && it.routes.some((one) => one.route === route)),
            ).toBe(true);
        expect(routing([...servers].reverse()).routeMap).toEqual(routeMap);
      }),
    );
  });
});
