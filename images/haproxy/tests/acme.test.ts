import type { HostStatus } from '@rollcall/haproxy-handler';
import { AcmeServer, type Balancer, Cluster, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { requestSecurely } from './https/secure-request.ts';
import { Load } from './services/load.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let acme: AcmeServer;
let ha: Balancer;

const SHOP = 'shop.rollcall.test';
/** This name has no DNS record. */
const ABSENT = 'absent.rollcall.test';
const RECORD = `/var/lib/rollcall/https/hosts/${SHOP}.json`;

beforeAll(async () => {
  cluster = await Cluster.open('acme');
  acme = await AcmeServer.start(cluster);
  const ports = [80, 443, 1936];
  ha = await cluster.balancer('ha', {
    ports,
    aliases: [SHOP],
    env: { ...acme.variables, ROLLCALL_QUIC: 'on' },
  });
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `/,${SHOP},${ABSENT}` } });
});
afterAll(() => cluster?.close());

const get = (host: string) => ha.get('/', { headers: { host }, limitMs: 60_000 });

const untilStatus = (host: string, accept: (status: HostStatus) => boolean) =>
  until(
    `the status of ${host}`,
    async () => (await balancerStatus(ha)).https?.hosts.find((each) => each.host === host),
    { accept: (status) => status !== undefined && accept(status) },
  );

const serialOf = async (host: string) => (await requestSecurely(ha, host)).serial;

it('a host that points to the balancer gets a certificate and is served over HTTP/2', async () => {
  await untilStatus(SHOP, ({ certificate }) => certificate !== undefined);
  // After an order that fails, the host has a local certificate until the next one.
  await until("the app with the CA's certificate", () => requestSecurely(ha, SHOP), {
    accept: ({ status, issuer }) => status === 200 && issuer.includes('Pebble'),
  });
});

it('clients may use HTTP/3', async () => {
  const response = await until('a connection', () => acme.connectByQuic(SHOP), {
    accept: (text) => text.includes('BEGIN CERTIFICATE'),
  });
  expect(response).toContain('ALPN protocol: h3');
});

it('the expiry time is a metric', async () => {
  const seconds = /^rollcall_certificate_expiry_timestamp_seconds\{host="shop\.rollcall\.test"\} (\d+)$/m;
  const end = await until('the metric', async () => {
    const metrics = await request(`http://127.0.0.1:${ha.container.port(1936)}/metrics/rollcall`);
    return seconds.exec(metrics.text())?.[1];
  });
  expect(Number(end) * 1000).toBeGreaterThan(Date.now());
});

it('HTTP is redirected only for hosts that have a certificate', async () => {
  const { headers } = await until('a redirect', () => get(SHOP), { accept: ({ status }) => status === 308 });
  expect(headers.location).toBe(`https://${SHOP}/`);
  expect((await get(ABSENT)).status).toBe(200);
});

it('nothing is ordered for a host without a DNS record, and the status says why', async () => {
  const { problem } = await untilStatus(ABSENT, (each) => each.problem !== undefined);
  expect(problem).toMatch(/^absent\.rollcall\.test (has no DNS record yet|cannot be resolved)/);
  expect(await acme.log()).not.toContain(ABSENT);
  await expect(requestSecurely(ha, ABSENT)).rejects.toThrow();
});

it('a certificate is renewed without a reload or a lost request', async () => {
  const [serial, worker] = [await serialOf(SHOP), await workerOf(ha)];
  const load = new Load(async () => {
    const { status, text } = await requestSecurely(ha, SHOP);
    return { status, text: () => text };
  });
  // Pretend that the CA has suggested an immediate renewal.
  const edit = `const fs = require('fs'); const record = JSON.parse(fs.readFileSync('${RECORD}'));
    record.renewal = { at: Date.now(), renewAt: 0, askAgainAt: 0 }; fs.writeFileSync('${RECORD}', JSON.stringify(record));`;
  // The handler is paused because it may be writing the same file.
  await ha.container.exec(['s6-svc', '-p', '/run/rollcall/scandir/handler']);
  expect((await ha.container.exec(['node', '-e', edit])).exitCode).toBe(0);
  await ha.killService('handler');
  await until('another certificate', () => serialOf(SHOP), { accept: (now) => now !== serial });
  expect(Object.keys(await load.end())).toEqual(['200 s1']);
  expect(await workerOf(ha)).toBe(worker);
});

it('the certificate survives a restart, even while the CA is down', async () => {
  const serial = await serialOf(SHOP);
  await acme.stop();
  await ha.container.restart({ timeoutSeconds: 60 });
  await until('the app over HTTPS', () => requestSecurely(ha, SHOP), {
    accept: ({ status }) => status === 200,
  });
  expect(await serialOf(SHOP)).toBe(serial);
});

it('no other user can read the private key', async () => {
  const { stdout } = await ha.container.exec([
    'find',
    '/var/lib/rollcall',
    '/run/rollcall',
    '-perm',
    '/077',
    '-name',
    '*shop*',
  ]);
  expect(stdout).toBe('');
});
