import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus, inSteadyRotation } from './backend/balancing.ts';
import {
  type Received,
  type ScriptedService,
  script,
  startAll,
  startScripted,
  untilRouted,
} from './scripted/services.ts';

const SERVICES = {
  web: { route: '/' },
  api: { route: '@internal' },
  admin: {
    route: 'admin.example',
    settings: ['basic-auth=anna:$apr1$r0llca11$cLCGebIqfBw1B3uIQEY9i/', 'allow-from=192.0.2.0/24'],
  },
} as const satisfies Record<string, ScriptedService>;

const PUBLIC_PORT = 7880;
/** Published, although no route uses it. */
const SPARE_PORT = 5000;

let cluster: Cluster;
let ha: Balancer;
let nodes: Record<keyof typeof SERVICES, ClusterNode>;

const startOnPort = (service: string, port: number) =>
  cluster.web(service, {
    env: { ROLLCALL_SERVICE: service, ROLLCALL_ROUTE: '@internal', ROLLCALL_PORT: String(port) },
  });

/** Sends a request as a container in the cluster's network does. */
const call = (port: number, headers: Record<string, string>, path = '/') =>
  request(`http://${ha.container.address}:${port}${path}`, { headers });

beforeAll(async () => {
  cluster = await Cluster.open('service-names', AMPLE_TIME);
  ha = await cluster.balancer('ha', {
    ports: [PUBLIC_PORT, SPARE_PORT],
    env: {
      ROLLCALL_SERVICE_NAMES: 'on',
      ROLLCALL_PUBLISHED_PORTS: `${PUBLIC_PORT},${SPARE_PORT}`,
      ROLLCALL_TRUSTED_PROXIES: '0.0.0.0/0',
      ROLLCALL_ACCESS_LOG: 'on',
    },
  });
  await Promise.all([startOnPort('search', 4000), startOnPort('mail', SPARE_PORT)]);
  nodes = await startAll(cluster, ha, SERVICES);
  await until(
    'all servers',
    async () => (await balancerStatus(ha)).servers.filter(({ up }) => up).length === 5,
  );
});
afterAll(() => cluster?.close());

describe('a call by name', () => {
  it.each([
    [3000, 'api:3000', 'api'],
    [80, 'API.', 'api'],
    [3000, 'web:3000', 'web'],
    [3000, 'admin:3000', 'admin'],
  ])('on port %i with the host %s reaches %s unchanged and unguarded', async (port, host, node) => {
    const received = (await call(port, { host, 'x-forwarded-for': '198.51.100.7' })).json<Received>();
    expect(received).toMatchObject({ node, headers: { host, 'x-forwarded-for': '198.51.100.7' } });
  });

  it('is logged with its service and node', async () => {
    await call(3000, { host: 'api:3000' });
    await until('the log line', async () =>
      /"service": ?"api", ?"node": ?"api"/.test(await ha.container.logs()),
    );
  });

  it.each([
    [3000, 'nobody:3000'],
    [3000, 'search:3000'],
    [80, 'admin.example'],
  ])('on port %i with the host %s reaches no service', async (port, host) => {
    expect((await call(port, { host })).text()).toContain('No service has this name and port');
  });

  it("does not let a proxy's client choose the service", async () => {
    const forwarded = (host: string) => ({ host, 'x-forwarded-host': host });
    expect((await call(3000, forwarded('admin'))).status).toBe(503);
    for (const host of ['admin', 'shop.example'])
      expect((await call(4000, forwarded(host))).json()).toMatchObject({ host: 'search' });
  });

  it('is not served on a published port, which the balancer reports', async () => {
    await expect(call(SPARE_PORT, { host: 'mail' })).rejects.toThrow('ECONNREFUSED');
    expect((await call(80, { host: 'mail' })).json()).toMatchObject({ host: 'mail' });
    expect((await balancerStatus(ha)).refusedClaims).toMatchObject([
      { service: 'mail', reason: expect.stringContaining('cannot use port 5000') },
    ]);
  });

  it('waits for the next node of a service that has none', async () => {
    await nodes.api.container.stop();
    await until('the node to be gone', async () => !(await ha.registered()).includes('api'));
    expect((await ha.container.exec(['/opt/rollcall/bin/hold-requests', 'api', '55'])).exitCode).toBe(0);
    const [response] = await Promise.all([
      call(3000, { host: 'api:3000' }),
      startScripted(cluster, 'api', SERVICES.api, 'api2'),
    ]);
    expect(response.json()).toMatchObject({ node: 'api2' });
  });

  it('is retried at the other release if an asset gets 404', async () => {
    await startScripted(cluster, 'api', { ...SERVICES.api, release: '2' }, 'api3');
    await untilRouted(ha, ['api3']);
    const headers = { host: 'api:3000', ...script({ status: 404, releases: { 2: { status: 200 } } }) };
    await inSteadyRotation(ha, async () => {
      for (let sent = 0; sent < 4; sent += 1) expect((await call(3000, headers, '/app.js')).status).toBe(200);
    });
  });
});

it.each(['api', 'api:3000', '[::1]:80', 'none.invalid'])(
  'sends a public request for the host %s to the catch-all route',
  async (host) => {
    const headers = { host, 'x-forwarded-for': nodes.web.container.address, 'x-forwarded-host': 'api' };
    const response = await request(`http://127.0.0.1:${ha.container.port(PUBLIC_PORT)}/`, { headers });
    expect(response.json()).toMatchObject({ node: 'web' });
  },
);

it.each<readonly [string, number]>([
  ...['admin:1:2', 'admin:1,x', 'x@admin', '%61dmin', 'admin x', 'NAME:api:80'].map(
    (host) => [`GET / HTTP/1.0\r\nHost: ${host}`, 400] as const,
  ),
  ['GET http://admin/ HTTP/1.0', 400],
  ['GET /?next=http://admin/ HTTP/1.0', 200],
])('responds to the public request %j with %i', async (head, status) => {
  const socket = connect(ha.container.port(PUBLIC_PORT), '127.0.0.1');
  socket.write(`${head}\r\n\r\n`);
  expect((await text(socket)).split(' ')[1]).toBe(String(status));
});

it("marks a service's name as chosen by the client, whatever a trusted proxy forwards", async () => {
  const headers = { host: 'api', 'x-forwarded-host': 'shop.example' };
  const response = await request(`http://127.0.0.1:${ha.container.port(PUBLIC_PORT)}/`, { headers });
  expect(response.json<Received>().headers['x-forwarded-host']).toBe('api');
});

it('rejects the route @internal at a balancer that publishes port 80', async () => {
  const env = { ROLLCALL_SERVICE_NAMES: 'on', ROLLCALL_PUBLISHED_PORTS: '80' };
  const other = await cluster.balancer('ha2', { env });
  await until('the rejection', async () =>
    (await balancerStatus(other)).refusedClaims.some(({ service }) => service === 'api'),
  );
  await untilRouted(other, ['web']);
  const response = await other.get('/', { headers: { host: 'api' } });
  expect(response.json()).toMatchObject({ node: 'web' });
});
