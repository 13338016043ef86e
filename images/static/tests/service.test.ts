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

it("lighttpd raises Docker 29's soft limit of open files", async () => {
  const ulimits = { nofile: { soft: 1_024, hard: 16_384 } };
  const { container } = await cluster.web('n2', { image: 'rollcall/static', ulimits });
  const limits = `grep -h 'open files' $(grep -lx lighttpd /proc/*/comm | sed s/comm/limits/) < /dev/null`;
  await until('a limit of 4,096', () => container.exec(['sh', '-c', limits]), {
    accept: ({ stdout }) => /files +4096 /.test(stdout),
  });
});
