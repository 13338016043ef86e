import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { builtInTemplate, type RefusedClaim } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { untilRouted } from './scripted/services.ts';
import { Load } from './services/load.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let ha: Balancer;
const nodes = new Map<string, ClusterNode>();
const app = readFileSync(new URL('services/app.js', import.meta.url), 'utf8');

/** The first version's built-in template, which uses every value that was available then. */
const FIRST_BUILT_IN = readFileSync(new URL('templates/first.cfg.hbs', import.meta.url), 'utf8');

/** A template for the service web only. */
const WEB_ONLY = `defaults
  mode http
  timeout connect 2s
  timeout client 1m
  timeout server 1m
frontend clients
  bind *:{{webPort}}
  default_backend web
frontend stats
  bind *:{{statsPort}}
  stats enable
  stats uri /
backend web
  {{> servers}}
`;

beforeAll(async () => {
  cluster = await Cluster.open('services', AMPLE_TIME);
  ha = await cluster.balancer('ha', { ports: [80, 1936, 5432, 5433, 5434] });
  await start('w1', {});
  await untilServedBy('w1', '/');
});
afterAll(() => cluster?.close());

async function start(name: string, env: Record<string, string>): Promise<void> {
  const files = { '/app/server.mjs': app };
  nodes.set(
    name,
    await cluster.web(name, { files, env: { ROLLCALL_COMMAND: 'node /app/server.mjs', ...env } }),
  );
}

async function stop(name: string): Promise<void> {
  expect(await nodes.get(name)?.container.stop()).toBe(0);
  nodes.delete(name);
}

const get = (path: string, host = 'ha') => ha.get(path, { headers: { host } });
const getTcp = (port = 5432) => request(`http://127.0.0.1:${ha.container.port(port)}/`);

/** The name of the node that responds, or the status if it is not 200. */
async function hostOf(response: ReturnType<typeof get>): Promise<string> {
  const { status, json } = await response;
  return status === 200 ? json<{ host: string }>().host : `status ${status}`;
}

const untilServedBy = (name: string, path: string, host?: string) =>
  until(`${name} at ${host ?? ''}${path}`, () => hostOf(get(path, host)), {
    accept: (each) => each === name,
  });

const untilRejected = (expected: Partial<RefusedClaim>) =>
  until(`a rejection like ${JSON.stringify(expected)}`, async () =>
    (await balancerStatus(ha)).refusedClaims.find(
      ({ service, route }) => service === expected.service && route === expected.route,
    ),
  );

const untilTcpServedBy = (name: string, port: number) =>
  until(`${name} at port ${port}`, () => hostOf(getTcp(port)), { accept: (each) => each === name });

/** How often the log reports this route as rejected. */
const loggedRejections = async (route: string) =>
  (await ha.container.logsJson('handler')).filter(
    (line) => line['event'] === 'claim-refused' && line['route'] === route,
  ).length;

/** Waits until each service responds at its own route. */
async function untilAllRespond(): Promise<void> {
  await untilServedBy('w1', '/');
  await untilServedBy('shop3', '/cart');
  await untilServedBy('late2', '/late');
  await untilTcpServedBy('raw1', 5434);
  await until('db1 or db2', () => hostOf(getTcp()), { accept: (host) => /^db[12]$/.test(host) });
}

it('a second service gets its hosts and paths after one reload, matched by whole path segments', async () => {
  await start('shop1', {
    ROLLCALL_SERVICE: 'shop',
    ROLLCALL_ROUTE: 'Shop.example.com,api.example.com/v1,/shop',
  });
  await untilServedBy('shop1', '/', 'shop.example.com');
  expect(await hostOf(get('/shop', 'shop.example.com:8080'))).toBe('shop1');
  expect(await hostOf(get('/', 'shop.example.com.'))).toBe('shop1');
  expect(await hostOf(get('/', 'shop.example.com.:8080'))).toBe('shop1');
  expect(await hostOf(get('/v1/x?y', 'api.example.com'))).toBe('shop1');
  expect(await hostOf(get('/v11', 'api.example.com'))).toBe('w1');
  expect(await hostOf(get('/shop/basket'))).toBe('shop1');
  expect(await hostOf(get('/shopping'))).toBe('w1');
  expect(await hostOf(get('/'))).toBe('w1');
  await until('one reload', () => ha.reloads(), { accept: (count) => count === 1 });
});

it('each service has a sticky cookie of its own', async () => {
  expect((await get('/')).headers['set-cookie']?.at(-1)).toMatch(/^ROLLCALL=w1;/);
  expect((await get('/shop')).headers['set-cookie']?.at(-1)).toMatch(/^ROLLCALL_shop=shop1;/);
});

it('a third service gets a TCP port, and its nodes their weights', async () => {
  await start('db1', { ROLLCALL_SERVICE: 'db', ROLLCALL_ROUTE: 'tcp:5432' });
  await untilTcpServedBy('db1', 5432);
  const worker = await workerOf(ha);
  await start('db2', { ROLLCALL_SERVICE: 'db', ROLLCALL_ROUTE: 'tcp:5432', ROLLCALL_WEIGHT: '7' });
  await untilRouted(ha, ['db2']);
  await until('both with their weights', async () => {
    const lines = (await ha.runtime('show servers state tcp:db')).split('\n').map((line) => line.split(' '));
    return ['db1 100', 'db2 7'].every((each) => lines.some((cells) => each === `${cells[3]} ${cells[7]}`));
  });
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('of two services with the same route the older one keeps it, and the younger one gets its other routes', async () => {
  const load = new Load(() => get('/', 'shop.example.com'));
  await start('late1', { ROLLCALL_SERVICE: 'late', ROLLCALL_ROUTE: 'shop.example.com,/late' });
  await untilServedBy('late1', '/late');
  expect(await untilRejected({ service: 'late', route: 'shop.example.com' })).toEqual({
    service: 'late',
    route: 'shop.example.com',
    reason: 'belongs to shop, which requested it first',
    heldBy: 'shop',
  });
  await until('the rejection in the log and the event history', async () => {
    const log = (await ha.container.logsJson('handler')).filter(({ event }) => event === 'claim-refused');
    const { stories } = await balancerStatus(ha);
    return log.length === 1 && stories['late1']?.some(({ what }) => what === 'refused');
  });
  expect(Object.keys(await load.end())).toEqual(['200 shop1']);
});

it('a rolling update keeps the age of a service, and loses no request', async () => {
  const worker = await workerOf(ha);
  const load = new Load(() => get('/', 'shop.example.com'));
  await load.untilOutcome('200 shop1');
  await start('shop2', { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: 'shop.example.com,/shop' });
  await untilServedBy('shop2', '/', 'shop.example.com');
  await stop('shop1');
  await untilServedBy('shop2', '/shop');
  await load.untilOutcome('200 shop2');
  expect(Object.keys(await load.end()).sort()).toEqual(['200 shop1', '200 shop2']);
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('a route passes to the next service with the last node, stays there, and no request is lost', async () => {
  const load = new Load(() => get('/', 'shop.example.com'));
  await load.untilOutcome('200 shop2');
  await nodes.get('shop2')?.signalService('handler', '1');
  await untilServedBy('late1', '/', 'shop.example.com');
  await nodes.get('shop2')?.signalService('handler', '2');
  await untilServedBy('shop2', '/shop');
  expect(await untilRejected({ service: 'shop', route: 'shop.example.com' })).toMatchObject({
    heldBy: 'late',
    reason: 'belongs to late, which requested it first',
  });
  expect(await hostOf(get('/', 'shop.example.com'))).toBe('late1');
  await load.untilOutcome('200 late1');
  expect(Object.keys(await load.end()).sort()).toEqual(['200 late1', '200 shop2']);
});

it('a service whose node was killed does not get its route back by the age of that node', async () => {
  await nodes.get('late1')?.container.kill();
  await untilServedBy('shop2', '/', 'shop.example.com');
  nodes.delete('late1');
  // The next node learns the members from any of the others.
  await until('all others to see it as failed', async () => {
    const statuses = await Promise.all([...nodes.values()].map((node) => node.status()));
    return statuses.every((each) =>
      each?.members.some(({ name, status }) => name === 'late1' && status === 'failed'),
    );
  });
  await start('late2', { ROLLCALL_SERVICE: 'late', ROLLCALL_ROUTE: 'shop.example.com,/late' });
  await untilServedBy('late2', '/late');
  expect(await untilRejected({ service: 'late', route: 'shop.example.com' })).toMatchObject({
    heldBy: 'shop',
  });
  expect(await hostOf(get('/', 'shop.example.com'))).toBe('shop2');
});

it('a new version of a service can change its routes without losing a request', async () => {
  const worker = await workerOf(ha);
  const load = new Load(() => get('/shop'));
  await load.untilOutcome('200 shop2');
  await start('shop3', { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: '/shop,/cart' });
  await untilServedBy('shop3', '/cart');
  await stop('shop2');
  await until(
    'the new routes only',
    async () => (await balancerStatus(ha)).services.find(({ service }) => service === 'shop')?.routes.join(),
    { accept: (routes) => routes === '/cart,/shop' },
  );
  await load.untilOutcome('200 shop3');
  expect(Object.keys(await load.end()).sort()).toEqual(['200 shop2', '200 shop3']);
  expect((await balancerStatus(ha)).refusedClaims).toEqual([]);
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('a TCP port that is in use is rejected, and the service gets its other one', async () => {
  const holder = `require('node:http').createServer((_, it) => it.end('{"host":"holder"}')).listen(5433)`;
  await ha.container.exec(['sh', '-c', 'node -e "$0" </dev/null >/dev/null 2>&1 &', holder]);
  await untilTcpServedBy('holder', 5433);
  await start('raw1', { ROLLCALL_SERVICE: 'raw', ROLLCALL_ROUTE: 'tcp:5433,tcp:5434' });
  await untilTcpServedBy('raw1', 5434);
  const { reason } = await untilRejected({ service: 'raw', route: 'tcp:5433' });
  expect(reason).toMatch(/^is unavailable: .*EADDRINUSE/);
  expect(await hostOf(getTcp(5433))).toBe('holder');
  await untilAllRespond();
});

it('all services are served while the handler restarts, and again after a restart of HAProxy', async () => {
  await until('the rejection in the log', async () => (await loggedRejections('tcp:5433')) === 1);
  const load = new Load(() => get('/cart'));
  await ha.killService('handler');
  // Once the new handler has rejected the port, it has the complete state.
  await until('the next handler to reject the port', async () => (await loggedRejections('tcp:5433')) === 2);
  expect(Object.keys(await load.end())).toEqual(['200 shop3']);

  const worker = await workerOf(ha);
  await ha.killService('haproxy');
  await until('a new worker', () => workerOf(ha), { accept: (now) => now !== worker });
  await untilAllRespond();
});

it('with a template for web only, web is served and the routes of all others are rejected', async () => {
  const load = new Load(() => get('/'));
  await ha.writeTemplate(WEB_ONLY);
  const { reason } = await untilRejected({ service: 'shop', route: '/cart' });
  expect(reason).toBe('is not supported by /etc/rollcall/haproxy.cfg.hbs');
  await untilServedBy('w1', '/cart');
  await ha.writeTemplate(FIRST_BUILT_IN);
  await until('the first template', async () => (await ha.config()).includes('# shop: false shop3'));
  await untilAllRespond();
  await ha.writeTemplate(builtInTemplate.text);
  await until('the built-in template', async () => !(await ha.config()).includes('# shop: false'));
  await untilAllRespond();
  expect(Object.keys(await load.end())).toEqual(['200 w1']);
});

it('a service without nodes keeps its route, which responds with 503', async () => {
  await stop('w1');
  await until('503', () => hostOf(get('/')), { accept: (response) => response === 'status 503' });
  expect((await get('/')).text()).toContain('temporarily unavailable');
  expect(await hostOf(get('/shop'))).toBe('shop3');
  await until('the service in the status', () => balancerStatus(ha), {
    accept: ({ services }) =>
      services.some((each) => isDeepStrictEqual(each, { service: 'web', routes: ['/'], isAway: true })),
  });
});
