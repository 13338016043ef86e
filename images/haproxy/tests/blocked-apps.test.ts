import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { block, sendTo, serviceWith, startBlocking, untilShown, untilWatched } from './blocking/nodes.ts';
import { pythonImage, startPython } from './python/servers.ts';
import { send, untilRouted } from './scripted/services.ts';

let cluster: Cluster;
let ha: Balancer;
let nodes: ClusterNode[];
const named = (wanted: string) => nodes.find(({ name }) => name === wanted) as ClusterNode;
const times = <T>(length: number, action: () => Promise<T>) => Promise.all(Array.from({ length }, action));

beforeAll(async () => {
  cluster = await Cluster.open('blocked-apps', AMPLE_TIME);
  const image = await pythonImage(cluster);
  const [asgi, wsgi] = [
    new URL('python/blocking.py', import.meta.url),
    new URL('python/slow_clients.py', import.meta.url),
  ];
  ha = await cluster.balancer('ha', { env: { ROLLCALL_FAILED_GRACE_SECONDS: '3600' } });
  nodes = await Promise.all([
    startBlocking(cluster, 'node', serviceWith('checked', '/')),
    startPython(cluster, 'uvicorn', {
      image,
      server: 'uvicorn',
      app: asgi,
      env: serviceWith('checked', '/'),
    }),
    ...['plain1', 'plain2'].map((name) => startBlocking(cluster, name, serviceWith('plain', 'tcp'))),
    ...['busy1', 'busy2'].map((name) =>
      startPython(cluster, name, { image, server: 'gunicorn', app: wsgi, env: serviceWith('busy', '/') }),
    ),
  ]);
  await untilRouted(
    ha,
    nodes.map(({ name }) => name),
  );
});
beforeEach(() => untilWatched(ha, nodes.length));
afterAll(() => cluster?.close());

it('a slow app stays in rotation, and one whose workers are all busy loses no request', async () => {
  const responses = await Promise.all([
    times(4, () => send(ha, 'checked.test/slow')),
    times(4, () => send(ha, 'plain.test/slow')),
    times(3, () => send(ha, 'busy.test/slow')),
    times(2, () => send(ha, 'busy.test/slow', { method: 'POST', body: 'order' })),
  ]);
  expect(new Set(responses.flat().map(({ status }) => status))).toEqual(new Set([200]));
  const { busy1: _, busy2: __, ...slow } = (await balancerStatus(ha)).stories;
  expect(JSON.stringify(slow)).not.toContain('stopped reading');
});

it.each([
  ['node', 'uvicorn'],
  ['uvicorn', 'node'],
])(
  'with an HTTP check, a blocked %s leaves the rotation, and only the GETs behind the cause move',
  async (blocked, other) => {
    const unblock = await block(ha, named(blocked), 'checked');
    const post = sendTo(ha, blocked, 'checked.test/', 'POST');
    expect(await times(3, () => sendTo(ha, blocked, 'checked.test/'))).toEqual([other, other, other]);
    await untilShown(ha, blocked, 'MAINT');
    expect(await sendTo(ha, blocked, 'checked.test/', 'POST')).toBe(other);
    expect([await unblock(), await post]).toEqual([blocked, blocked]);
  },
);

it('without one, a blocked app gets no new clients, but keeps its sessions and requests', async () => {
  const unblock = await block(ha, named('plain1'), 'plain');
  await until('the problem', async () =>
    (await balancerStatus(ha)).servers
      .find(({ node }) => node === 'plain1')
      ?.problem?.includes('stopped reading'),
  );
  const sticky = sendTo(ha, 'plain1', 'plain.test/');
  for (const { text } of await times(6, () => send(ha, 'plain.test/'))) expect(text).toBe('plain2');
  expect([await unblock(), await sticky]).toEqual(['plain1', 'plain1']);
  await until('new clients at plain1', async () => (await send(ha, 'plain.test/')).text === 'plain1');
});
