import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import {
  AMPLE_TIME,
  type Answer,
  type Balancer,
  Cluster,
  type ClusterNode,
  type RequestOptions,
  request,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';
import { untilRouted } from './scripted/services.ts';
import { Load } from './services/load.ts';

const SHOP = 'shop.example';
const app = readFileSync(new URL('settings/app.js', import.meta.url), 'utf8');
const hashed = (user: string, password: string) =>
  `${user}:sha256:salt:${createHash('sha256').update(`salt${password}`).digest('hex')}`;
const basic = (text: string) => ({ authorization: `Basic ${Buffer.from(text).toString('base64')}` });

let cluster: Cluster;
let ha: Balancer;
let current: ClusterNode;
let worker: string;
let count = 0;

const start = (name: string, env: Record<string, string>) =>
  cluster.web(name, {
    files: { '/app/server.mjs': app },
    env: { ROLLCALL_COMMAND: 'node /app/server.mjs', ...env },
  });

beforeAll(async () => {
  cluster = await Cluster.open('settings', AMPLE_TIME);
  ha = await cluster.balancer();
  await Promise.all([
    start('login1', { ROLLCALL_SERVICE: 'login', ROLLCALL_ROUTE: 'login.example' }),
    startShop(undefined),
  ]);
  await untilRouted(ha, ['login1', current.name]);
  worker = await workerOf(ha);
});
afterAll(() => cluster?.close());

async function startShop(settings: string | undefined): Promise<void> {
  count += 1;
  const name = `shop${count}`;
  current = await start(name, {
    ROLLCALL_SERVICE: 'shop',
    ROLLCALL_ROUTE: `${SHOP},www.${SHOP}`,
    ...(settings !== undefined && { ROLLCALL_SET: settings }),
  });
}

const ask = (path: string, options: RequestOptions = {}) =>
  ha.get(path, { ...options, headers: { host: SHOP, ...options.headers } });

interface Seen {
  readonly host: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}
const seen = (response: Answer) => response.json<Seen>();

/** Replaces the shop's node with one that has different settings, under continuous load. */
async function changeTo(
  settings: string,
  isInForce: () => Promise<boolean>,
  allowedStatus: number,
): Promise<void> {
  const before = current;
  const load = new Load(() => ask('/'));
  await startShop(settings);
  // The old settings may satisfy `isInForce` too.
  await untilRouted(ha, [current.name]);
  await until(`${settings} to hold`, isInForce);
  expect(await before.container.stop()).toBe(0);
  await until('it to hold at the new node', isInForce);
  const isExpected = (outcome: string) =>
    [200, lastStatus, allowedStatus].includes(Number.parseInt(outcome, 10));
  expect(Object.keys(await load.end()).filter((outcome) => !isExpected(outcome))).toEqual([]);
  expect(await workerOf(ha), 'no reload').toBe(worker);
  lastStatus = allowedStatus;
}
/** The status that the previous settings may still produce. */
let lastStatus = 200;

const isAt = (path: string, options: RequestOptions, accept: (response: Answer) => boolean) => async () =>
  accept(await ask(path, options));

it('redirects clients to www and back, to another host, and without a trailing slash', async () => {
  await changeTo(
    'redirect-host=www\nredirect-slash=remove',
    isAt('/', {}, ({ status }) => status === 308),
    308,
  );
  expect((await ask('/a/b/?c=d')).headers.location).toBe(`http://www.${SHOP}/a/b?c=d`);
  expect((await ask('/a', { headers: { host: `www.${SHOP}` } })).status).toBe(200);
  await changeTo(
    'redirect-host=new.example\nredirect-slash=add',
    isAt('/a', {}, ({ headers }) => headers.location === 'http://new.example/a/'),
    308,
  );
});

it('changes the path, the host and headers, also with quotes and umlauts', async () => {
  const settings = [
    'path-prefix = /api /v2',
    'host=app.internal',
    'request-header=X-Shop: "Käse" & more',
    'answer-header=-server',
    "answer-header='Content-Security-Policy: default-src 'self'; img-src *'",
  ].join('\r\n');
  await changeTo(
    settings,
    isAt('/api/x', {}, (response) => response.status === 200 && seen(response).url === '/v2/x'),
    200,
  );
  const response = await ask('/api/x?y=1');
  expect(seen(response)).toMatchObject({
    url: '/v2/x?y=1',
    headers: { host: 'app.internal', 'x-forwarded-prefix': '/api' },
  });
  expect(Buffer.from(seen(response).headers['x-shop'] ?? '', 'latin1').toString()).toBe('"Käse" & more');
  expect(response.headers).toMatchObject({ 'content-security-policy': "default-src 'self'; img-src *" });
  expect(response.headers.server).toBeUndefined();
  expect(seen(await ask('/apis')).url).toBe('/apis');
});

it("applies common settings by HAProxy's own rules, with the same results", async () => {
  const policy = "default-src 'self'; img-src a+b?c=100%&d";
  await changeTo(
    `allow-from=0.0.0.0/1,128.0.0.0/1\nmax-body=10B\nsticky=off\nresponse-header=-Server\nresponse-header=Content-Security-Policy: ${policy}`,
    isAt('/', {}, ({ headers }) => headers['content-security-policy'] === policy),
    200,
  );
  expect(await ha.runtime('show map /usr/local/etc/haproxy/routes.map')).toContain('shop=NATIVE');
  const { headers } = await ask('/');
  expect([headers.server, headers['set-cookie']]).toEqual([undefined, ['session=1']]);
  expect((await ask('/', { method: 'POST', body: 'x'.repeat(10) })).status).toBe(200);
  expect(await ask('/', { method: 'POST', body: 'x'.repeat(11) })).toMatchObject({
    status: 413,
    headers: { 'content-security-policy': policy },
  });
});

it('limits bodies, times and how often a client asks', async () => {
  const big = { method: 'POST', body: 'x'.repeat(1_500_000) };
  await changeTo(
    'max-body=1MB\ntimeout=10s',
    isAt('/', big, ({ status }) => status === 413),
    200,
  );
  expect((await ask('/', { method: 'POST', body: 'x' })).status).toBe(200);
  expect((await ask('/slow')).status).toBe(504);
  await changeTo(
    'rate-limit=2',
    isAt('/', {}, ({ status }) => status === 429),
    429,
  );
  expect((await ask('/', { headers: { host: 'login.example' } })).status, 'other services').toBe(200);
});

it('lets in whom it should', async () => {
  const users = `allow-from=0.0.0.0/0,::/0\nbasic-auth=${hashed('anna', 'a:b')}\nbasic-auth=${hashed('jörg', 'x')}`;
  await changeTo(
    users,
    isAt('/', {}, ({ status }) => status === 401),
    401,
  );
  expect((await ask('/', { headers: basic('anna:a:b') })).status).toBe(200);
  expect((await ask('/', { headers: basic('jörg:x') })).status).toBe(200);
  expect((await ask('/', { headers: basic('anna:x') })).status).toBe(401);
  await changeTo(
    'forward-auth=login/verify',
    isAt('/', {}, ({ headers }) => headers['x-asked'] !== undefined),
    401,
  );
  const forged = { cookie: 'login=anna', 'remote-user': 'root' };
  expect(seen(await ask('/cart?a=1', { headers: forged })).headers).toMatchObject({ 'remote-user': 'anna' });
  expect(await ask('/cart?a=1')).toMatchObject({ status: 401, headers: { 'x-asked': '/cart?a=1' } });
});

it('compresses responses, and disables sticky sessions', async () => {
  await changeTo(
    'compression=on\nsticky=off\nbalance=least-connections',
    isAt(
      '/',
      { headers: { 'accept-encoding': 'gzip' } },
      ({ headers }) => headers['content-encoding'] === 'gzip',
    ),
    200,
  );
  expect((await ask('/')).headers['set-cookie']).toEqual(['session=1']);
});

it('a balancer that stops responds to the idle clients of a service with compression, too', async () => {
  const stopping = await cluster.balancer('stopping');
  const { url, container } = stopping;
  await untilRouted(stopping, ['login1', current.name]);
  const idle = await KeptConnection.open(url);
  const statusLine = async (host: string) => {
    idle.write(`HEAD / HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    return (await idle.read(/\r\n\r\n/)).split('\r\n')[0];
  };
  expect(await statusLine('login.example')).toBe('HTTP/1.1 200 OK');
  // Stop HAProxy gracefully. If the container stopped, its handler would close idle connections after a second.
  await container.exec(['s6-svc', '-1', '/run/rollcall/scandir/haproxy']);
  await until('the port to be closed', () =>
    request(url).then(
      () => false,
      () => true,
    ),
  );
  expect(await statusLine(SHOP)).toBe('HTTP/1.1 200 OK');
  await container.stop();
});

it('names a setting that does not hold, and applies the others', async () => {
  await changeTo(
    'max-bodi=1\ntimeout=soon\nanswer-header=x-shop: open',
    isAt('/', {}, ({ headers }) => headers['x-shop'] === 'open'),
    200,
  );
  const { services } = await balancerStatus(ha);
  expect(services.find(({ service }) => service === 'shop')).toMatchObject({
    settings: ['answer-header=x-shop: open'],
    refusedSettings: [
      { setting: 'max-bodi', reason: expect.stringContaining('the settings are allow-from') },
      { setting: 'timeout', reason: expect.stringContaining('a duration') },
    ],
  });
});

it('rejects clients outside allow-from, also while the service has no node', async () => {
  await changeTo(
    'allow-from=192.0.2.0/24',
    isAt('/', {}, ({ status }) => status === 403),
    403,
  );
  await current.container.stop();
  await until('the service without nodes', async () =>
    (await balancerStatus(ha)).services.some(({ service, isAway }) => service === 'shop' && isAway),
  );
  expect((await ask('/')).status).toBe(403);
});
