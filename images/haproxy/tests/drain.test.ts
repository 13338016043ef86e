import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Backend, holdRequest } from './backend/backend.ts';
import { balancerStatus, untilServing } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';

let cluster: Cluster;
let ha: Balancer;
let s1: Backend;
let s2: Backend;

beforeAll(async () => {
  cluster = await Cluster.open('drain', AMPLE_TIME);
  ha = await cluster.balancer();
  [s1, s2] = await Promise.all([Backend.start(cluster, 's1'), Backend.start(cluster, 's2')]);
  await untilServing(ha, 's1 UP', 's2 UP');
});
afterAll(() => cluster?.close());
beforeEach(async () => {
  // Resets what the previous test left: both go out of rotation and return.
  await Promise.all([s1.announce('draining'), s2.announce('draining')]);
  await untilServing(ha, 's1 MAINT', 's2 MAINT');
  await Promise.all([s1.announce('ready'), s2.announce('ready')]);
  await untilServing(ha, 's1 UP', 's2 UP');
});

const toS1 = { headers: { cookie: 'ROLLCALL=s1' } };
const nodeOf = async (response: ReturnType<Balancer['get']>) =>
  (await response).json<{ node: string }>().node;

it('a cookie with the name of its node keeps a client there', async () => {
  expect(await nodeOf(ha.get('/', toS1))).toBe('s1');
  expect(await nodeOf(ha.get('/', { headers: { cookie: 'ROLLCALL=s2' } }))).toBe('s2');
  expect((await ha.get('/?set-cookie=session%3D1')).headers['set-cookie']).toEqual([
    'session=1',
    expect.stringMatching(/^ROLLCALL=s[12]; path=\/; HttpOnly$/),
  ]);
});

it('a response that a shared cache may store gets no cookie', async () => {
  const { headers } = await ha.get('/?cache-control=public,max-age%3D60');
  expect(headers).toMatchObject({ 'cache-control': 'public,max-age=60' });
  expect(headers['set-cookie']).toBeUndefined();
  // No cache stores this response, and some apps have sessions without a cookie.
  expect((await ha.get('/?cache-control=no-store')).headers['set-cookie']).toHaveLength(1);
});

it('with ROLLCALL_STICKY=off no response gets a cookie of the balancer', async () => {
  const plain = await cluster.balancer('plain', { env: { ROLLCALL_STICKY: 'off' } });
  await untilServing(plain, 's1 UP', 's2 UP');
  expect((await plain.get('/?set-cookie=session%3D1')).headers['set-cookie']).toEqual(['session=1']);
  expect(await plain.container.stop()).toBe(0);
});

it('nodes that return one after the other all get requests soon', async () => {
  // HAProxy is then far into a round, unless its rounds are short.
  for (let sent = 0; sent < 2_400; sent += 100) {
    await Promise.all(Array.from({ length: 100 }, () => ha.get('/')));
  }
  await Promise.all([s1.announce('draining'), s2.announce('draining')]);
  await untilServing(ha, 's1 MAINT', 's2 MAINT');
  await s1.announce('ready');
  await untilServing(ha, 's1 UP', 's2 MAINT');
  await s2.announce('ready');
  await untilServing(ha, 's1 UP', 's2 UP');
  const responses = await Promise.all(Array.from({ length: 20 }, () => nodeOf(ha.get('/'))));
  expect(new Set(responses)).toEqual(new Set(['s1', 's2']));
});

describe('when a node asks to be drained', () => {
  it('it gets no new request after the answer, and sticky clients move to another node', async () => {
    expect(await s1.drain()).toMatchObject({ applied: true, inFlight: 0 });
    const responses = await Promise.all(Array.from({ length: 20 }, () => nodeOf(ha.get('/', toS1))));
    expect(new Set(responses)).toEqual(new Set(['s2']));
  });

  it('requests in flight are completed: a slow response, an upload, a websocket', async () => {
    const slow = holdRequest(ha, toS1);
    const websocket = await KeptConnection.open(ha.url);
    await websocket.upgrade(toS1.headers.cookie);
    const upload = await KeptConnection.open(ha.url);
    upload.write(
      `POST /hold HTTP/1.1\r\nHost: ha\r\nCookie: ${toS1.headers.cookie}\r\nTransfer-Encoding: chunked\r\n\r\n8\r\n1234`,
    );
    await s1.untilBegun(2);

    const drained = await s1.drain();
    expect(drained).toEqual({ applied: true, inFlight: 3 });

    const idle = s1.idle();
    upload.write('5678\r\n0\r\n\r\n');
    await s1.untilHeld(2);
    websocket.write('still there');
    expect(await websocket.read(/still there/)).toContain('still there');
    await s1.release();
    expect((await slow).json()).toEqual({ node: 's1', bytes: 0 });
    expect(await upload.read(/\}$/)).toContain('{"node":"s1","bytes":8}');
    websocket.end();
    expect(await idle).toEqual({ idle: true, inFlight: 0 });
    upload.end();
  });

  it('it gets the answer "idle" only when nothing is in flight', async () => {
    const slow = holdRequest(ha, toS1);
    await s1.untilHeld(1);
    await s1.drain();
    const idle = s1.idle();
    let isAnswered = false;
    void idle.then(() => {
      isAnswered = true;
    });
    // The answer to s2 shows that the balancer has had time to answer s1.
    expect(await s2.idle()).toEqual({ idle: true, inFlight: 0 });
    expect(isAnswered).toBe(false);
    await s1.release();
    expect(await idle).toEqual({ idle: true, inFlight: 0 });
    expect((await slow).status).toBe(200);
  });

  it('its tags alone take it out of rotation and back', async () => {
    await s1.announce('draining');
    await untilServing(ha, 's1 MAINT', 's2 UP');
    await s1.announce('ready');
    await untilServing(ha, 's1 UP', 's2 UP');
  });
});

it('a node that is no longer ready leaves the rotation', async () => {
  await s1.announce('starting');
  await untilServing(ha, 's1 MAINT', 's2 UP');
});

it('the event history has all of this, and no reload was needed', async () => {
  expect(await nodeOf(ha.get('/', toS1))).toBe('s1');
  await until('the first request', () => balancerStatus(ha), {
    accept: ({ stories }) => stories['s1']?.at(-1)?.what === 'first-request',
  });
  await s1.drain();
  await untilServing(ha, 's1 MAINT', 's2 UP');
  const { reloads, stories } = await until('the event history of s1', () => balancerStatus(ha), {
    accept: (status) => status.stories['s1']?.at(-1)?.what === 'drained',
  });
  expect(stories['s1']?.map(({ what }) => what).slice(-5)).toEqual([
    'returned',
    'applied',
    'first-request',
    'draining',
    'drained',
  ]);
  expect(reloads.count).toBe(0);
});
