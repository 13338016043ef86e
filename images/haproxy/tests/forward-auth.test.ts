import { gunzipSync } from 'node:zlib';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, inSteadyRotation, workerOf } from './backend/balancing.ts';
import { type Received, send, startAll, startScripted, untilRouted } from './scripted/services.ts';

const LOGIN = { route: 'shop.example/login' };

let cluster: Cluster;
let ha: Balancer;
let logins: ClusterNode[];

beforeAll(async () => {
  cluster = await Cluster.open('forward-auth', AMPLE_TIME);
  ha = await cluster.balancer('ha', { env: { ROLLCALL_WAIT_SECONDS: '300', ROLLCALL_MAX_HEADER_KB: '64' } });
  const [{ login }, login2] = await Promise.all([
    startAll(cluster, ha, {
      login: LOGIN,
      shop: { route: 'shop.example', settings: ['forward-auth=login/verify/?rd=https://login.example/&a=b'] },
      named: {
        route: 'named.example',
        settings: ['forward-auth=login/verify', 'forward-auth-headers=X-Team, Authorization, X-Forwarded-*'],
      },
      typo: { route: 'typo.example', settings: ['forward-auth=logn/verify'] },
    }),
    startScripted(cluster, 'login', LOGIN, 'login2'),
  ]);
  logins = [login, login2];
  await untilRouted(ha, ['login2']);
});
afterAll(() => cluster?.close());

const login = (script: object) => ({ 'x-login': JSON.stringify(script) });
const allowed = (...headers: [string, string][]) => login({ status: 200, headers });
const valuesOf = ({ rawHeaders }: Received, name: string) =>
  rawHeaders.filter((_, index) => index % 2 === 1 && rawHeaders[index - 1] === name);

it("the service gets the original request in the headers that it expects, never in the client's", async () => {
  const forged = {
    'x-original-url': 'http://shop.example/public',
    'x-forwarded-uri': '/public',
    'remote-user': 'root',
  };
  const { status, received } = await send(ha, 'shop.example/cart?a=1', {
    method: 'POST',
    headers: forged,
    body: 'x',
  });
  expect(status).toBe(401);
  expect(received).toMatchObject({ method: 'GET', url: '/verify/?rd=https://login.example/&a=b', bytes: 0 });
  expect(received.headers).toMatchObject({
    'x-forwarded-method': 'POST',
    'x-forwarded-proto': 'http',
    'x-forwarded-host': 'shop.example',
    'x-forwarded-uri': '/cart?a=1',
    'x-original-url': 'http://shop.example/cart?a=1',
  });
  expect(received.headers['remote-user']).toBeUndefined();
});

it('identity headers come from the service, in order, and never from the client', async () => {
  const forged = { 'X-authentik-username': 'root', remote_name: 'root', 'x.auth.request.user': 'root' };
  const identity = allowed(
    ['Remote-Groups', 'a'],
    ['Remote-Groups', 'b'],
    ['Remote-Groups', 'c'],
    ['X-authentik-uid', '7'],
  );
  const { received } = await send(ha, 'shop.example/', { headers: { ...forged, ...identity } });
  expect(received.node).toBe('shop');
  expect(valuesOf(received, 'remote-groups')).toEqual(['a', 'b', 'c']);
  expect(received.headers['x-authentik-uid']).toBe('7');
  expect(received.rawHeaders).not.toContain('root');
});

it('forward-auth-headers names the copied headers, and the service still sees the credentials', async () => {
  const forged = { x_team: 'root', 'remote-user': 'root', authorization: 'root' };
  const identity = allowed(['X-Team', 'shop'], ['X-Forwarded-User', 'anna'], ['Remote-User', 'anna']);
  const { received } = await send(ha, 'named.example/', { headers: { ...forged, ...identity } });
  expect(received.headers).toMatchObject({
    'x-team': 'shop',
    'x-forwarded-user': 'anna',
    'x-forwarded-proto': 'http',
  });
  expect(received.headers['remote-user']).toBeUndefined();
  expect(received.rawHeaders).not.toContain('root');
  const denied = await send(ha, 'named.example/', { headers: forged });
  expect(denied.received.headers['authorization']).toBe('root');
});

it('a large identity header arrives next to a body that fills the buffer', async () => {
  const headers = allowed(['X-authentik-jwt', 't'.repeat(8_000)]);
  const { received } = await send(ha, 'shop.example/', {
    method: 'POST',
    headers,
    body: Buffer.alloc(500_000),
  });
  expect([received.headers['x-authentik-jwt']?.length, received.bytes]).toEqual([8_000, 500_000]);
});

it("the service's cookies reach the client in order, whether or not it allows the request", async () => {
  for (const status of [200, 302]) {
    const headers = login({ status, cookieBytes: [3_900, 3_900, 3_900, 3_900] });
    const response = await send(ha, 'shop.example/', { headers });
    const names = response.headers['set-cookie']?.map((cookie) => cookie.split('=')[0]);
    expect([response.status, names?.filter((name) => name !== 'ROLLCALL_shop')]).toEqual([
      status,
      ['c0', 'c1', 'c2', 'c3'],
    ]);
  }
});

it('ROLLCALL_MAX_HEADER_KB raises the limit for large session cookies', async () => {
  const withCookie = (bytes: number) =>
    send(ha, 'shop.example/', { headers: { cookie: `a=${'x'.repeat(bytes)}`, ...allowed() } });
  expect((await withCookie(64_000)).received.node).toBe('shop');
  expect((await withCookie(66_000)).status).toBe(431);
});

it('a compressed login page arrives whole', async () => {
  const { body } = await ha.get('/', {
    headers: { host: 'shop.example', ...login({ gzip: 'Please log in.' }) },
  });
  expect(String(gunzipSync(body))).toBe('Please log in.');
});

it('a 103 is not taken for the decision', async () => {
  expect((await send(ha, 'shop.example/', { headers: login({ hints: true }) })).status).toBe(401);
  expect(
    (await send(ha, 'shop.example/', { headers: login({ hints: true, status: 204 }) })).received.node,
  ).toBe('shop');
});

it('HAProxy survives requests with any number of headers', async () => {
  const worker = await workerOf(ha);
  const statuses = new Set<number>();
  for (let count = 85; count <= 105; count += 1) {
    const many = Object.fromEntries(Array.from({ length: count }, (_, index) => [`x-${index}`, 'a']));
    statuses.add((await send(ha, 'shop.example/', { headers: { ...many, ...allowed() } })).status);
  }
  expect([...statuses]).toEqual([200, 400]);
  expect(await workerOf(ha)).toBe(worker);
});

it('a service that does not exist is reported, and nobody gets in', async () => {
  expect((await send(ha, 'typo.example/')).status).toBe(503);
  const { services } = await balancerStatus(ha);
  expect(
    services.flatMap(({ service, refusedSettings = [] }) =>
      refusedSettings.map(({ reason }) => `${service} ${reason}`),
    ),
  ).toEqual([expect.stringMatching(/^typo names the service "logn"/)]);
});

it("checks are spread over the service's nodes, and wait while it has none", async () => {
  const check = async () =>
    (await send(ha, 'shop.example/', { headers: allowed() })).received.headers['remote-node'];
  await inSteadyRotation(ha, async () => {
    const spread = await Promise.all(Array.from({ length: 20 }, check));
    expect(new Set(spread)).toEqual(new Set(['login', 'login2']));
  });
  await logins[0]?.container.stop();
  await logins[1]?.container.kill();
  const waiting = check();
  await until(
    'no node of the service',
    async () =>
      !(await ha.stats()).some(({ server, status }) => server.startsWith('login') && status.startsWith('UP')),
  );
  await startScripted(cluster, 'login', LOGIN, 'login3');
  expect(await waiting).toBe('login3');
});
