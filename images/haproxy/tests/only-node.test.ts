import { setTimeout as pause } from 'node:timers/promises';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';

let cluster: Cluster;
let ha: Balancer;
let ha2: Balancer;
const PAGES = '/etc/rollcall/pages';
const SECOND_HOP = 'bind abns@rollcall-second-hop accept-proxy\n';
/** Keeps a request between its two hops until its body is complete. */
const PAUSING_TEMPLATE = builtInTemplate.text.replace(
  SECOND_HOP,
  `${SECOND_HOP}  http-request wait-for-body time 5m\n`,
);

beforeAll(async () => {
  cluster = await Cluster.open('only-node', AMPLE_TIME);
  const files = {
    [`${PAGES}/shop/maintenance.html`]: '<h1>The shop is closed</h1>\n',
    '/etc/rollcall/haproxy.cfg.hbs': PAUSING_TEMPLATE,
  };
  ha = await cluster.balancer('ha', { files, env: { ROLLCALL_WAIT_SECONDS: '90' } });
  const own = { [`${PAGES}/503.html`]: '<h1>Später</h1>\n<p>Wir sind "gleich" zurück</p>\n' };
  ha2 = await cluster.balancer('ha2', { files: own, env: { ROLLCALL_WAIT_SECONDS: '2' } });
  await start('s1');
  await until('the node', () => ha.get(), { accept: ({ status }) => status === 200 });
});
afterAll(() => cluster?.close());

const start = (name: string, env = {}) => cluster.web(name, { env });
const nodeNamed = (name: string) => cluster.nodes.find((node) => node.name === name);

it('requests wait while the only node of a service is replaced', async () => {
  const statuses = new Map<number, number>();
  let isOver = false;
  const clients = Array.from({ length: 10 }, async () => {
    while (!isOver) {
      const { status } = await ha.get('/', { limitMs: 120_000 });
      statuses.set(status, (statuses.get(status) ?? 0) + 1);
      await pause(50);
    }
  });
  await nodeNamed('s1')?.container.stop();
  await until('the service without nodes', async () =>
    (await balancerStatus(ha)).services.some(({ isAway }) => isAway),
  );
  await start('s2', { ROLLCALL_SET: 'compression=on' });
  await until('the new node', async () => (await ha.stats()).some(({ server }) => server === 's2'));
  await ha.get('/', { limitMs: 120_000 });
  isOver = true;
  await Promise.all(clients);
  expect([...statuses.keys()]).toEqual([200]);
});

it('a request waits if the only node leaves between its two hops', async () => {
  await until('compression', () => balancerStatus(ha), {
    accept: ({ services }) => services.some(({ settings }) => settings?.includes('compression=on')),
  });
  const client = await KeptConnection.open(ha.url);
  client.write('POST /echo HTTP/1.1\r\nHost: ha\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n1\r\n');
  await until('the request at the second hop', async () =>
    (await ha.runtime('show sess')).includes('fe=second-hop'),
  );
  await nodeNamed('s2')?.container.stop();
  client.write('0\r\n\r\n');
  await start('s3', { ROLLCALL_SET: 'compression=on' });
  expect(await client.read(/\r\n\r\n/)).toMatch(/^HTTP\/1\.1 200 /);
  client.end();
});

it('a service in maintenance responds with its page at all balancers, also with one that comes later', async () => {
  await start('shop1', { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: 'shop.example' });
  const shopAt = (balancer: Balancer) => balancer.get('/', { headers: { host: 'shop.example' } });
  const untilStatus = (balancer: Balancer, wanted: number) =>
    until(`${wanted} at ${balancer.name}`, () => shopAt(balancer), {
      // A balancer that does not know the service yet responds without Retry-After.
      accept: ({ status, headers }) =>
        status === wanted && (status === 200 || headers['retry-after'] === '60'),
    });
  await until('the shop', () => shopAt(ha), {
    accept: (response) => response.status === 200 && response.json<{ host: string }>().host === 'shop1',
  });
  const worker = await workerOf(ha);
  const tell = (word: string) => ha.container.exec(['/opt/rollcall/bin/maintenance', word, 'shop']);
  expect(await tell('on')).toMatchObject({ exitCode: 0 });
  const response = await untilStatus(ha, 503);
  expect(response.headers['retry-after']).toBe('60');
  expect(response.text()).toContain('The shop is closed');
  expect((await ha.get()).status).toBe(200);
  expect((await untilStatus(ha2, 503)).text()).toContain('Maintenance');
  const late = await cluster.balancer('ha3');
  await untilStatus(late, 503);
  expect(await tell('off')).toMatchObject({ exitCode: 0 });
  for (const balancer of [ha, ha2, late]) await untilStatus(balancer, 200);
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('without any node for long, people get a page of their own', async () => {
  await nodeNamed('s3')?.container.stop();
  const response = await until('the page', () => ha2.get(), {
    accept: ({ status }) => status === 503,
  });
  expect(response.headers['content-type']).toBe('text/html; charset=utf-8');
  expect(response.text()).toBe('<h1>Später</h1>\t<p>Wir sind "gleich" zurück</p>\t');
});
