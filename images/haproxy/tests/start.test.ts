import { AMPLE_TIME, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';

const AGENT = '/opt/rollcall/scandir/serf/run';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.open('balancer-start', AMPLE_TIME);
});
afterAll(() => cluster?.close());

/** A balancer whose agent starts only after a command. */
async function balancerAfter(name: string, command: string) {
  const content = `#!/bin/sh\n${command}\nexec serf agent -config-file /run/rollcall/serf.json\n`;
  return await cluster.balancer(name, { files: { [AGENT]: { content, mode: 0o755 } } });
}

it("a new balancer takes no request before it knows the cluster's services", async () => {
  const shop = { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: 'shop.test', ROLLCALL_SET: 'timeout=5m' };
  const [ha] = await Promise.all([
    cluster.balancer(),
    cluster.web('s1'),
    cluster.web('shop1', { env: shop }),
  ]);
  const hosts = { 'web.test': 's1', 'shop.test': 'shop1' };
  for (const [host, node] of Object.entries(hosts)) {
    await until(`${node} to respond`, async () =>
      (await ha.get('/', { headers: { host } })).text().includes(node),
    );
  }

  const late = await balancerAfter('ha2', 'sleep 1');
  const firstResponses = Object.keys(hosts).map((host) =>
    until('any response', () => late.get('/', { headers: { host } })),
  );
  const responses = (await Promise.all(firstResponses)).map((response) => response.text());
  expect(responses).toEqual(Object.values(hosts).map((node) => expect.stringContaining(`"host":"${node}"`)));
});

it('a balancer whose agent does not start still responds, and reports that no route matches', async () => {
  const alone = await balancerAfter('ha3', 'exec sleep 1000');
  const response = await until('any response', () => alone.get());
  expect(response.status).toBe(503);
  expect(response.text()).toContain('No service is available at this address.');
});
