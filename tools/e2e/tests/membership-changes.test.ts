import type { ClusterNode } from '@rollcall/testkit';
import { until } from '@rollcall/testkit';
import { expect, it } from 'vitest';
import { clusterOf, untilInService } from './cluster.ts';

// The tests build on each other: each starts from the state that the previous one left.
const web: Record<string, ClusterNode> = {};
const running = clusterOf('membership', async (cluster) => ({
  ha: await cluster.balancer('ha', { env: { ROLLCALL_FAILED_GRACE_SECONDS: '2' } }),
}));
const node = (name: string) => {
  const found = web[name];
  if (found === undefined) throw new Error(`${name} was not started: the test before this one failed`);
  return found;
};

it('answers 503 without any node', async () => {
  const { ha } = running();
  const answer = await until('an answer', () => ha.get());
  expect(answer.status).toBe(503);
  await untilInService(ha, []);
});

it('adds each new node, and all listings agree', async () => {
  const { cluster, ha } = running();
  for (const name of ['s1', 's2', 's3']) {
    web[name] = await cluster.web(name);
    await untilInService(ha, Object.keys(web));
  }
});

it('a balancer that starts last finds every node', async () => {
  const { cluster } = running();
  const late = await cluster.balancer('late');
  await untilInService(late, ['s1', 's2', 's3']);
  expect(await late.container.stop()).toBe(0);
});

it('a balancer that is restarted finds every node again', async () => {
  const { ha } = running();
  expect(await ha.container.stop()).toBe(0);
  await ha.container.start();
  await untilInService(ha, ['s1', 's2', 's3']);
});

it('removes a stopped node from all listings', async () => {
  const { ha } = running();
  expect(await node('s1').container.stop()).toBe(0);
  await untilInService(ha, ['s2', 's3']);
  await untilLogged(/\bleft\b.*\bs1\b/);
});

it('loses no request when a node is killed, and removes it after the grace period', async () => {
  const { ha } = running();
  const statuses: number[] = [];
  await node('s2').container.kill();
  await until('s2 out of rotation', async () => {
    statuses.push((await ha.get()).status);
    const s2 = (await ha.stats()).find(({ server }) => server === 's2');
    return !s2?.status.startsWith('UP');
  });
  expect(new Set(statuses)).toEqual(new Set([200]));
  await untilInService(ha, ['s3']);
  await untilLogged(/\bfailed\b.*\bs2\b/);
});

it('adds a killed and a stopped node again when they are started', async () => {
  const { ha } = running();
  // In this order, as the engine assigns the lowest free address: each node gets its old one.
  for (const name of ['s1', 's2']) await node(name).container.start();
  await untilInService(ha, ['s1', 's2', 's3']);
});

async function untilLogged(event: RegExp): Promise<void> {
  await until(`${event} in the event log`, () => running().ha.container.readFile('/var/log/serf.log'), {
    accept: (log = '') => event.test(log),
  });
}
