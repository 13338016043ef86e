import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Backend } from './backend/backend.ts';
import { balancerStatus, untilServing } from './backend/balancing.ts';

let cluster: Cluster;
let ha: Balancer;
let s1: Backend;
let s2: Backend;

beforeAll(async () => {
  cluster = await Cluster.open('hung-nodes', AMPLE_TIME);
  const env = {
    ROLLCALL_HTTPS: 'on',
    ROLLCALL_HTTPS_HOSTS: 'localhost',
    ROLLCALL_WAIT_SECONDS: '120',
    ROLLCALL_FAILED_GRACE_SECONDS: '3600',
  };
  [ha, s1, s2] = await Promise.all([
    cluster.balancer('ha', { ports: [80, 443, 1936], env }),
    Backend.start(cluster, 's1'),
    Backend.start(cluster, 's2'),
  ]);
  await untilServing(ha, 's1 UP', 's2 UP');
  await until('both heartbeats', async () => (await balancerStatus(ha)).heartbeats?.length === 2);
  await until('HTTPS', async () => (await send('GET', '/')) !== 'failed');
  // A process that continues runs its timers first, and would close connections on which requests have arrived.
  await Promise.all([s1, s2].map((node) => node.keepIdle(600_000)));
});
afterAll(() => cluster?.close());

/** Freezes the app and the heartbeats, but not Serf, so that nothing else can take the node out. */
const freeze = ({ node }: Backend) => node.signalService('handler', 'p');
const thaw = ({ node }: Backend) => node.signalService('handler', 'c');

/** @returns the node that responded, or `failed` */
function send(method: string, path: string, headers = {}): Promise<string> {
  const to = { host: '127.0.0.1', port: ha.container.port(443), servername: 'localhost' };
  return new Promise((resolve) => {
    request({ ...to, method, path, headers, rejectUnauthorized: false }, async (response) => {
      const body = await text(response).catch(() => undefined);
      resolve(body && response.statusCode === 200 ? JSON.parse(body).node : 'failed');
    })
      .on('error', () => resolve('failed'))
      .end(method === 'POST' ? 'order' : undefined);
  });
}

/** Sends POSTs during an action, up to 20 at a time. @returns their results */
async function postWhile(action: () => Promise<void>): Promise<string[]> {
  const results: string[] = [];
  let isOver = false;
  const clients = Array.from({ length: 20 }, async () => {
    while (!isOver) {
      results.push(await send('POST', '/'));
      await pause(400);
    }
  });
  await action().finally(() => {
    isOver = true;
  });
  await Promise.all(clients);
  return results;
}

/** Holds a request at s2. A cookie has no effect while a busy machine fails that node's check, so it may take several. */
async function holdAtS2(method: string, count: number): Promise<{ result: Promise<string> }> {
  for (;;) {
    const result = send(method, '/hold', { cookie: 'ROLLCALL=s2' });
    const node = await until('the request at a node', async () => {
      if ((await s2.held()) === count) return s2;
      return (await s1.held()) > 0 ? s1 : undefined;
    });
    if (node === s2) return { result };
    await s1.release();
  }
}

it('a hung node leaves the rotation; a GET that waits there moves, and a POST stays', async () => {
  const results = await postWhile(async () => {
    const post = await holdAtS2('POST', 1);
    const get = await holdAtS2('GET', 2);
    await freeze(s2);
    try {
      await untilServing(ha, 's1 UP', 's2 MAINT');
      expect(await Promise.all([1, 2, 3, 4].map(() => send('POST', '/')))).toEqual(['s1', 's1', 's1', 's1']);
      await s1.untilHeld(1);
      await s1.release();
      expect(await get.result).toBe('s1');
    } finally {
      await thaw(s2);
    }
    await s2.release();
    expect(await post.result).toBe('s2');
    await untilServing(ha, 's1 UP', 's2 UP');
  });
  expect(results).not.toContain('failed');
});

it('a service whose nodes all stall, as on an overloaded machine, loses no request', async () => {
  const results = await postWhile(async () => {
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
