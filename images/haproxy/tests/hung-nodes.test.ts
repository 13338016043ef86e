import { once } from 'node:events';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Backend } from './backend/backend.ts';
import { untilServing } from './backend/balancing.ts';
import { type Outgoing, POST, postWhile, send, startWatchedNodes } from './backend/watched-nodes.ts';

let cluster: Cluster;
let ha: Balancer;
let s1: Backend;
let s2: Backend;

beforeAll(async () => {
  cluster = await Cluster.open('hung-nodes', AMPLE_TIME);
  [ha, s1, s2] = await startWatchedNodes(cluster);
});
afterAll(() => cluster?.close());

/** Freezes the app and the heartbeats, but not Serf, so that nothing else can take the node out. */
const freeze = ({ node }: Backend) => node.signalService('handler', 'p');
const thaw = ({ node }: Backend) => node.signalService('handler', 'c');

/** Holds a request at s2. A cookie has no effect while a busy machine fails that node's check, so it may take several. */
async function holdAtS2(outgoing: Outgoing) {
  const count = (await s2.held()) + 1;
  for (;;) {
    const result = send(ha, { ...outgoing, path: '/hold', headers: { cookie: 'ROLLCALL=s2' } });
    const node = await until('the request at a node', async () => {
      if ((await s2.held()) === count) return s2;
      return (await s1.held()) > 0 ? s1 : undefined;
    });
    if (node === s2) return { result };
    await s1.release();
  }
}

it('a PUT of unknown length is forwarded as a stream', async () => {
  const put = request(`${ha.url}/hold`, { method: 'PUT' });
  const responding = once(put, 'response');
  put.write('la');
  const node = await until('the start of the request at a node', async () => {
    for (const each of [s1, s2]) if ((await each.begun()) > 0) return each;
    return undefined;
  });
  put.end('te');
  await node.untilHeld(1);
  await node.release();
  const [response] = await responding;
  expect(await json(response)).toEqual({ node: node.name, bytes: 4 });
});

it('a hung node leaves the rotation; idempotent requests that wait there move, and the others stay', async () => {
  const results = await postWhile(ha, async () => {
    const post = await holdAtS2(POST);
    const upload = await holdAtS2({ method: 'PUT', body: 'x'.repeat(200_000) });
    const get = await holdAtS2({ method: 'GET' });
    const deletion = await holdAtS2({ method: 'DELETE' });
    const put = await holdAtS2({ method: 'PUT', body: 'x'.repeat(16_384) });
    await freeze(s2);
    try {
      await untilServing(ha, 's1 UP', 's2 MAINT');
      for (const { node } of await Promise.all([1, 2, 3, 4].map(() => send(ha, POST))))
        expect(node).toBe('s1');
      await s1.untilHeld(3);
      await s1.release();
      expect(await get.result).toEqual({ node: 's1', bytes: 0 });
      expect(await deletion.result).toEqual({ node: 's1', bytes: 0 });
      expect(await put.result).toEqual({ node: 's1', bytes: 16_384 });
    } finally {
      await thaw(s2);
    }
    await s2.release();
    expect(await post.result).toEqual({ node: 's2', bytes: 5 });
    expect(await upload.result).toEqual({ node: 's2', bytes: 200_000 });
    await untilServing(ha, 's1 UP', 's2 UP');
  });
  expect(results).not.toContain('failed');
});

it('a service whose nodes all stall loses no request', async () => {
  const results = await postWhile(ha, async () => {
    await Promise.all([s1, s2].map(freeze));
    try {
      // Longer than the longest timeout.
      await pause(5_500);
      expect((await ha.stats()).map(({ status }) => status)).not.toEqual(['MAINT', 'MAINT']);
    } finally {
      await Promise.all([s1, s2].map(thaw));
    }
    await untilServing(ha, 's1 UP', 's2 UP');
  });
  expect(results).not.toContain('failed');
});
