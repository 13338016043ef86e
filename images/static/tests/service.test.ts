import { AMPLE_TIME, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.open('service', AMPLE_TIME);
});
afterAll(() => cluster.close());

it('joins the balancer when it starts, and leaves when it is stopped', async () => {
  const balancer = await cluster.balancer();
  const node = await cluster.web('n1', { image: 'rollcall/static' });
  const response = await until('a response from the node', () => balancer.get(), {
    accept: ({ status }) => status === 200,
  });
  expect(response.text()).toContain('<title>rollcall/static</title>');
  expect(await node.container.stop()).toBe(0);
  await until('the balancer to remove it', () => balancer.registered(), {
    accept: (names) => !names.includes('n1'),
  });
});
