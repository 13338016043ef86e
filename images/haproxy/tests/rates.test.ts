import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Load } from './services/load.ts';

let cluster: Cluster;
let balancers: readonly Balancer[];

beforeAll(async () => {
  cluster = await Cluster.open('rates', AMPLE_TIME);
  balancers = await Promise.all(['ha', 'ha2'].map((name) => cluster.balancer(name)));
  await cluster.web('s1', { env: { ROLLCALL_SET: 'rate-limit=2' } });
  for (const balancer of balancers)
    await until('the node', async () => (await balancer.stats()).some(({ status }) => status === 'UP'));
});
afterAll(() => cluster?.close());

it('a client that one balancer limits is limited by the others, which it has hardly asked', async () => {
  const [ha, ha2] = balancers;
  if (!ha || !ha2) throw new Error('there are two');
  const load = new Load(() => ha2.get());
  const response = await until('the limit at the other balancer', () => ha.get(), {
    accept: ({ status }) => status === 429,
    // Poll well below the rate limit.
    everyMs: 2_000,
  });
  await load.end();
  expect(response.headers['retry-after']).toBe('10');
});
