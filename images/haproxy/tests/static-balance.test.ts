import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Backend } from './backend/backend.ts';
import { balancerStatus, untilServing } from './backend/balancing.ts';

// HAProxy cannot add servers at run time to a backend with a static balancing algorithm.
let cluster: Cluster;
let ha: Balancer;

beforeAll(async () => {
  cluster = await Cluster.open('static-balance', AMPLE_TIME);
  const template = builtInTemplate.text.replace('balance roundrobin', 'balance source');
  ha = await cluster.balancer('ha', { files: { '/etc/rollcall/haproxy.cfg.hbs': template } });
});
afterAll(() => cluster?.close());

it('new nodes are added by a reload each', async () => {
  const s1 = await Backend.start(cluster, 's1');
  await untilServing(ha, 's1 UP');
  await Backend.start(cluster, 's2');
  await untilServing(ha, 's1 UP', 's2 UP');
  const { reloads } = await until('the reload for s2', () => balancerStatus(ha), {
    accept: (status) => status.reloads.last?.why === 'the runtime API rejected: add s2',
  });
  expect(await s1.drain()).toMatchObject({ applied: true, inFlight: 0 });
  await until('no problem', () => ha.status(), { accept: (status) => status?.problem === undefined });
  expect((await balancerStatus(ha)).reloads.count).toBe(reloads.count);
});
