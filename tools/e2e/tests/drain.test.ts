import { type Balancer, type ClusterNode, request, until } from '@rollcall/testkit';
import { describe, expect, it } from 'vitest';
import { clusterOf, cookieFor, untilInService } from './cluster.ts';
import { expectLossless, loadWhile } from './load.ts';

const running = clusterOf('drain', async (cluster) => {
  const [ha, ha2] = await Promise.all([cluster.balancer('ha'), cluster.balancer('ha2'), cluster.web('s1')]);
  for (const each of [ha, ha2]) await untilInService(each, ['s1']);
  return { ha, ha2 };
});

/** Adds a node to s1, which runs during all tests. */
async function addNode(name: string, env: Record<string, string> = {}) {
  const { cluster, ha, ha2 } = running();
  const node = await cluster.web(name, { env });
  for (const each of [ha, ha2]) await untilInService(each, ['s1', name]);
  return node;
}

/** Waits until a balancer has this many requests in flight to a node. */
async function untilInFlight(balancer: Balancer, node: string, count: number): Promise<void> {
  await until(`${count} requests in flight to ${node}`, async () => {
    const stats = (await balancer.stats()).find(({ server }) => server === node);
    return (stats?.current ?? 0) >= count;
  });
}

/** How many requests a node reported as cut, by balancer. */
async function cutAt(node: ClusterNode): Promise<Record<string, unknown>> {
  const lines = (await node.container.logsJson('handler')) as {
    cut?: { node: string; inFlight: unknown }[];
  }[];
  return Object.fromEntries(lines.flatMap(({ cut = [] }) => cut.map((each) => [each.node, each.inFlight])));
}

describe('docker stop of a node', () => {
  it('completes slow answers, uploads, events and websockets of every balancer', async () => {
    const { ha, ha2 } = running();
    const s2 = await addNode('s2');
    const long = { slow: 1, upload: 1, events: 1, websocket: 1 };
    const records = await loadWhile(
      [ha, ha2],
      async () => {
        await untilInFlight(ha, 's2', 2);
        expect(await s2.container.stop()).toBe(0);
      },
      { mix: long },
    );

    expectLossless(records);
    const log = await s2.container.logsJson('handler');
    const confirmed = log.filter(({ msg }) => msg === 'a balancer has no requests in flight');
    expect(confirmed.map(({ balancer }) => balancer).sort()).toEqual(['ha', 'ha2']);
    expect(log.map(({ msg }) => msg)).toContain('no more requests are in flight');
  });

  it('moves clients with a cookie to another node', async () => {
    const { ha } = running();
    const s2 = await addNode('s2');
    const cookie = await cookieFor(ha, 's2');
    expect((await ha.get('/', { headers: { cookie } })).json()).toMatchObject({ host: 's2' });

    const records = await loadWhile([ha], () => s2.container.stop(), { mix: { sticky: 1 } });

    expectLossless(records);
    expect((await ha.get('/', { headers: { cookie } })).json()).toMatchObject({ host: 's1' });
  });

  it('ends when the time is over, and reports the requests that are cut and a balancer that is silent', async () => {
    const { ha, ha2 } = running();
    const s2 = await addNode('s2', { ROLLCALL_DRAIN_SECONDS: '15' });
    const cookie = await cookieFor(ha, 's2');
    const endless = request(`${ha.url}/events`, { headers: { cookie }, limitMs: 300_000 }).then(
      (answer) => answer.text(),
      String,
    );
    await untilInFlight(ha, 's2', 1);
    // Its agent runs on: a balancer that counts as failed is not waited for.
    await ha2.signalService('handler', 'p');
    const records = await loadWhile([ha], async () => {
      expect(await s2.container.stop(), await s2.container.logs()).toBe(0);
    }).finally(() => ha2.signalService('handler', 'c'));

    expectLossless(records);
    // The demo app ends its streams on SIGTERM.
    expect(await endless).toContain('"host":"s2"');
    expect(await cutAt(s2)).toEqual({ ha: 1, ha2: 'unknown' });
    await untilInService(ha2, ['s1']);
  });
});

it('all balancers use the same cookies, and a node with nothing in flight stops at once', async () => {
  const { ha, ha2 } = running();
  const s2 = await addNode('s2', { ROLLCALL_DRAIN_SECONDS: '3600' });
  for (const node of ['s1', 's2']) {
    const cookie = await cookieFor(ha, node);
    for (const balancer of [ha, ha2]) {
      expect((await balancer.get('/', { headers: { cookie } })).json()).toMatchObject({ host: node });
    }
  }

  expect(await s2.container.stop({ timeoutSeconds: 3_600 })).toBe(0);
  expect((await s2.container.logsJson('handler')).map(({ msg }) => msg)).toContain(
    'no more requests are in flight',
  );
});
