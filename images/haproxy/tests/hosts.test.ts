import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { untilRouted } from './scripted/services.ts';
import { Load } from './services/load.ts';

let cluster: Cluster;
let ha: Balancer;
const customers = Array.from({ length: 500 }, (_, index) => `shop${index}.customer-${index}.example`);

beforeAll(async () => {
  cluster = await Cluster.open('hosts', AMPLE_TIME);
  ha = await cluster.balancer();
  await Promise.all([
    start('s1', 'web', '/'),
    start('all1', 'all', '*.example.com,*.example.com/api'),
    start('shop1', 'shop', ['shop.example.com', '*.eu.example.com', ...customers].join()),
  ]);
  await untilRouted(ha, ['s1', 'all1', 'shop1']);
});
afterAll(() => cluster?.close());

const start = (name: string, service: string, routes: string): Promise<ClusterNode> =>
  cluster.web(name, { env: { ROLLCALL_SERVICE: service, ROLLCALL_ROUTE: routes } });

const at = async (host: string, path = '/') => {
  const response = await ha.get(path, { headers: { host } });
  return response.status === 200 ? response.json<{ host: string }>().host : `status ${response.status}`;
};
const untilServedBy = (node: string, host: string) =>
  until(`${node} at ${host}`, () => at(host), { accept: (found) => found === node });

it('the most exact host gets a request', async () => {
  expect(await at('shop.example.com')).toBe('shop1');
  expect(await at('a.b.example.com:8080')).toBe('all1');
  expect(await at('x.EU.example.com.')).toBe('shop1');
  expect(await at('example.com')).toBe('s1');
  expect(await at('*.example.com')).toBe('all1');
});

it('a service may have hundreds of hosts', async () => {
  const found = await Promise.all([0, 250, 499].map((index) => at(customers[index] ?? '')));
  expect(found).toEqual(['shop1', 'shop1', 'shop1']);
  const { services } = await balancerStatus(ha);
  expect(services.find(({ service }) => service === 'shop')?.routes).toHaveLength(502);
});

it('a new version keeps them and adds one, without a reload or a lost request', async () => {
  const worker = await workerOf(ha);
  const load = new Load(() => ha.get('/', { headers: { host: customers[499] ?? '' } }));
  await load.untilOutcome('200 shop1');
  await start('shop2', 'shop', ['new.example', ...customers].join());
  await untilServedBy('shop2', 'new.example');
  await cluster.nodes.find(({ name }) => name === 'shop1')?.container.stop();
  await untilServedBy('all1', 'shop.example.com');
  await untilServedBy('all1', 'x.eu.example.com');
  await load.untilOutcome('200 shop2');
  expect(Object.keys(await load.end()).sort()).toEqual(['200 shop1', '200 shop2']);
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('of two services with the same host, the later one is told so', async () => {
  await start('late1', 'late', `*.example.com,late.example`);
  await untilServedBy('late1', 'late.example');
  expect(await at('a.example.com')).toBe('all1');
  const refused = await until('the rejection', async () => (await balancerStatus(ha)).refusedClaims, {
    accept: (claims) => claims.length > 0,
  });
  expect(refused).toEqual([
    {
      service: 'late',
      route: '*.example.com',
      heldBy: 'all',
      reason: 'belongs to all, which requested it first',
    },
  ]);
});
