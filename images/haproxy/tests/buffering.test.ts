/** The tests build on each other: each starts from the state that the previous one left. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { begin, stalledDownload, stalledUpload, untilStreams } from './buffering/clients.ts';
import { pythonImage, startPython } from './python/servers.ts';
import { script, send, startAll, startScripted, untilRouted } from './scripted/services.ts';

const NGINX = 'srv=nginx:loop';
const BUFFERS = '/var/cache/rollcall';
/** The soft limit is Docker 29's. The hard one is less than nginx would like. */
const OPEN_FILES = { soft: 1_024, hard: 16_384 };
const files = { '/app/server.mjs': readFileSync(new URL('buffering/app.js', import.meta.url)) };

let cluster: Cluster;
let ha: Balancer;
let image: string;
let plain: ClusterNode;

async function startGunicorn(name: string, service: string, buffering: string): Promise<ClusterNode> {
  const app = new URL('python/slow_clients.py', import.meta.url);
  const env = {
    ROLLCALL_SERVICE: service,
    ROLLCALL_ROUTE: `${service}.test`,
    ROLLCALL_SET: `buffering=${buffering}`,
  };
  const node = await startPython(cluster, name, { image, server: 'gunicorn', app, env });
  await untilRouted(ha, [name]);
  return node;
}

/** Only nginx rejects this path. */
const untilBuffering = () =>
  until('nginx in use', async () => (await send(ha, 'shop.test/%zz')).status === 400);
const untilBypassed = () =>
  until('nginx out of use', async () => (await send(ha, 'shop.test/%zz')).status === 200);
const problems = async () =>
  (await balancerStatus(ha)).services.flatMap(({ refusedSettings = [] }) => refusedSettings);

async function expectEcho(host: string, contentType: string): Promise<void> {
  const { outgoing, response } = begin(ha, 'POST', `${host}/echo`, { 'content-type': contentType });
  outgoing.write('ping');
  expect(String(await once(await response, 'data'))).toBe('ping');
  outgoing.end();
}

beforeAll(async () => {
  cluster = await Cluster.open('buffering', AMPLE_TIME);
  image = await pythonImage(cluster);
  const env = {
    ROLLCALL_FAILED_GRACE_SECONDS: '3600',
    ROLLCALL_HTTPS: 'on',
    ROLLCALL_HTTPS_HOSTS: 'localhost',
  };
  ha = await cluster.balancer('ha', {
    env,
    tmpfs: { [BUFFERS]: 'mode=1777,size=200m' },
    ulimits: { nofile: OPEN_FILES },
  });
  [plain] = await Promise.all([
    startGunicorn('plain', 'plain', 'off'),
    startAll(cluster, ha, { direct: { route: 'direct.test', files } }),
  ]);
});
afterAll(() => cluster?.close());

describe('by default', () => {
  it('small bodies occupy no worker of gunicorn until they are complete', async () => {
    const uploads = [2, 1_000, 32_768].map((bytes) => stalledUpload(ha, 'plain.test/', bytes));
    await untilStreams(ha, 'fe=clients', 3);
    await untilStreams(ha, 'srv=plain', 0);
    expect((await send(ha, 'plain.test/')).status).toBe(200);
    expect(await Promise.all(uploads.map((complete) => complete()))).toEqual(['2', '1000', '32768']);
  });

  it('a body of unknown length is a stream', () => expectEcho('direct.test', 'text/plain'));

  it('the app decides on Expect: 100-continue', async () => {
    const { outgoing, response } = begin(ha, 'POST', 'direct.test/', {
      expect: '100-continue',
      'content-length': 5,
    });
    expect(await Promise.race([response, once(outgoing, 'continue')])).toMatchObject({ statusCode: 401 });
    outgoing.destroy();
  });
});

it('nginx runs only while a service has buffering, and a drain does not wait for its downloads', async () => {
  expect(await ha.pidOf('nginx')).toBe(0);
  expect((await ha.status())?.services.map(({ name }) => name)).not.toContain('nginx');
  const node = await startGunicorn('first', 'shop', 'on');
  await untilBuffering();
  const download = await stalledDownload(ha, 'shop.test/download?60');
  const successor = await startGunicorn('second', 'shop', 'off');
  await node.container.stop();
  expect(await download()).toBe(60e6);
  await until('nginx to stop', async () => (await ha.pidOf('nginx')) === 0);
  await successor.container.stop();
});

describe('with buffering', () => {
  const login = { authorization: `Basic ${btoa('anna:secret')}` };
  let shop: ClusterNode;
  beforeAll(async () => {
    const guards = [
      'basic-auth=anna:$apr1$/biIxPWJ$M4R0MAumlztXIRfIPj2zT1',
      'max-body=100KB',
      'rate-limit=1000',
    ];
    const changes = ['path-prefix=/a', 'request-header=+Via: edge', 'compression=on'];
    [shop] = await Promise.all([
      startGunicorn('shop1', 'shop', 'on'),
      startAll(cluster, ha, {
        streams: { route: 'streams.test', files, settings: ['buffering=on'] },
        open: { route: 'open.test', release: 'old', settings: ['buffering=on'] },
        guarded: { route: 'guarded.test', settings: ['buffering=on', ...guards, ...changes] },
      }),
    ]);
    await untilBuffering();
  });

  it('slow uploads and downloads occupy no worker of gunicorn', async () => {
    const uploads = [1, 2].map(() => stalledUpload(ha, 'shop.test/', 1e6));
    const downloads = await Promise.all(
      ['download', 'chunked'].map((path) => stalledDownload(ha, `shop.test/${path}?60`)),
    );
    await untilStreams(ha, NGINX, 4);
    await untilStreams(ha, 'srv=shop1', 0);
    expect((await send(ha, 'shop.test/')).status).toBe(200);
    expect(await Promise.all([...uploads, ...downloads].map((complete) => complete()))).toEqual([
      '1000000',
      '1000000',
      60e6,
      60e6,
    ]);
  });

  it('900 slow uploads complete, although they need more open files than the soft limit', async () => {
    const uploads = Array.from({ length: 900 }, () => stalledUpload(ha, 'shop.test/', 100_000));
    await untilStreams(ha, NGINX, 900);
    expect(new Set(await Promise.all(uploads.map((complete) => complete())))).toEqual(new Set(['100000']));
  });

  it.each(['haproxy', 'handler', 'serf'])('%s raises its soft limit of open files too', async (service) => {
    const pid = service === 'haproxy' ? await workerOf(ha) : await ha.pidOf(service);
    const { stdout } = await ha.container.exec(['cat', `/proc/${pid}/limits`]);
    expect(Number(/open files +(\d+)/.exec(stdout)?.[1])).toBeGreaterThan(OPEN_FILES.hard * 0.9);
  });

  it.each([
    '--http2',
    '--http1.1 -H Expect:100-continue --expect100-timeout 600',
    '--http1.1 -H Transfer-Encoding:chunked',
  ])('curl %s uploads', async (options) => {
    const curl = `curl -sSk ${options} --connect-to ::ha: -H Host:shop.test --data-binary @- https://localhost/`;
    expect(await plain.container.exec(['sh', '-c', `head -c 2000000 /dev/zero | ${curl}`])).toMatchObject({
      stdout: '2000000',
    });
  });

  it.each([
    { 'content-type': 'text/event-stream; charset=utf-8' },
    { 'content-type': 'text/event-stream', 'content-length': 1_000 },
    { 'content-type': 'application/x-ndjson' },
    { connection: 'close' },
    { 'x-accel-buffering': 'no', 'content-length': 1_000 },
  ])('a response with %j is a stream', async (headers) => {
    const { outgoing, response } = begin(ha, 'GET', 'streams.test/events', {
      'x-headers': JSON.stringify(headers),
    });
    outgoing.end();
    expect(String(await once(await response, 'data'))).toBe('data: first\n\n');
    outgoing.socket?.resetAndDestroy();
    await untilStreams(ha, 'srv=streams', 0);
  });

  it('gRPC and upgraded connections stream in both directions', async () => {
    await expectEcho('streams.test', 'application/grpc+proto');
    const { outgoing } = begin(ha, 'GET', 'streams.test/', { connection: 'upgrade', upgrade: 'echo' });
    const [, socket] = await once(outgoing.end(), 'upgrade');
    socket.write('ping');
    expect(String(await once(socket, 'data'))).toBe('ping');
    socket.destroy();
  });

  it('URLs and headers pass unchanged, also large ones', async () => {
    const own = { 'x-accel-redirect': '/private', location: 'http://localhost/a' };
    const headers = {
      x_under: 'score',
      cookie: 'x'.repeat(30_000),
      ...script({ headers: Object.entries(own), cookieBytes: [30_000] }),
    };
    const response = await send(ha, 'open.test:81/a//b/../%2F?c=%20', { headers });
    expect(response.received).toMatchObject({
      url: '/a//b/../%2F?c=%20',
      headers: { ...headers, host: 'open.test:81' },
    });
    expect(response.headers).toMatchObject(own);
    expect(response.headers['set-cookie']?.[1]).toMatch(/^ROLLCALL.*=open;/);
    expect(Object.keys({ ...response.headers, ...response.received.headers }).join()).not.toMatch(
      /rollcall|server/,
    );
  });

  it.each([{ status: 204 }, { status: 304 }, { status: 500 }, { status: 200, hints: true }])(
    'the response %j passes',
    async (steps) => {
      expect(await send(ha, 'open.test/', { headers: script(steps) })).toMatchObject({
        status: steps.status,
        isComplete: true,
      });
    },
  );

  it('a chunked response without a body passes', async () => {
    expect(await send(ha, 'streams.test/moved')).toMatchObject({ status: 302, isComplete: true });
  });

  it('settings apply once, and no header leads past a guard', async () => {
    expect((await send(ha, 'guarded.test/a')).status).toBe(401);
    const { received } = await send(ha, 'guarded.test/a/a/b', { headers: login });
    expect(received).toMatchObject({ url: '/a/b', headers: { via: 'edge' } });
    expect(await ha.runtime('show table rollcall:rates')).toMatch(/rate\(10000\)=[12]$/m);
    const chunked = { method: 'POST', headers: { ...login, 'transfer-encoding': 'chunked' } };
    expect(
      (await send(ha, 'guarded.test/a', { ...chunked, body: Buffer.alloc(100_000) })).received.headers,
    ).toMatchObject({ 'content-length': '100000' });
    expect((await send(ha, 'guarded.test/a', { ...chunked, body: Buffer.alloc(100_001) })).status).toBe(413);
    const forged = {
      'rollcall-backend': 'guarded',
      rollcall_backend: 'guarded',
      connection: 'rollcall-backend',
    };
    expect((await send(ha, 'open.test/', { headers: forged })).received.node).toBe('open');
  });

  it('requests pass while nginx is dead, a POST is not repeated, and nginx is started again', async () => {
    const post = send(ha, 'open.test/order', {
      method: 'POST',
      body: 'one',
      headers: script({ delayMs: 600_000 }),
    });
    const count = async () => (await send(ha, 'open.test/count/order')).text;
    await until('the POST at the app', async () => (await count()) === '1');
    const service = '/run/rollcall/scandir/nginx';
    await ha.container.exec(['s6-svc', '-wD', '-Ok', service]);
    expect((await post).status).toBe(502);
    expect(await count()).toBe('1');
    expect(await stalledUpload(ha, 'shop.test/', 1e6)()).toBe('1000000');
    await ha.container.exec(['s6-svc', '-u', service]);
    await untilBuffering();
  });

  it('requests pass unbuffered while the disk is almost full, and those that would fill it are aborted', async () => {
    const upload = stalledUpload(ha, 'shop.test/', 1e6);
    const { outgoing, response } = begin(ha, 'POST', 'shop.test/');
    await untilStreams(ha, NGINX, 2);
    await ha.container.exec(['fallocate', '--length', '170MB', `${BUFFERS}/other`]);
    await until('the problem', async () => (await problems())[0]?.reason.includes('almost full'));
    await untilBypassed();
    await expectEcho('streams.test', 'text/plain');
    expect(await upload()).toBe('1000000');

    outgoing.write(Buffer.alloc(25e6));
    expect(
      await response.then(
        ({ statusCode }) => statusCode,
        ({ code }) => code,
      ),
    ).toBeOneOf([502, 'ECONNRESET', 'EPIPE']);
    outgoing.destroy();
    await ha.container.exec(['rm', `${BUFFERS}/other`]);
    await untilBuffering();
    expect((await ha.container.exec(['find', BUFFERS, '-type', 'f'])).stdout).toBe('');
  });

  it('during a deploy, an asset is found at the other release, and a POST passes', async () => {
    await startScripted(
      cluster,
      'open',
      { route: 'open.test', release: 'new', settings: ['buffering=on'] },
      'open2',
    );
    await untilRouted(ha, ['open', 'open2']);
    const headers = { cookie: 'ROLLCALL_open=open', ...script({ releases: { old: { status: 404 } } }) };
    expect((await send(ha, 'open.test/app.js', { headers })).received.node).toBe('open2');
    expect((await send(ha, 'open.test/', { method: 'POST', body: 'order' })).received.bytes).toBe(5);
    expect(await ha.container.logs()).not.toContain('Lua');
  });

  it('an upload outlasts a reload, a killed handler and the replacement of its node', async () => {
    const upload = stalledUpload(ha, 'shop.test/', 1e6);
    await untilStreams(ha, NGINX, 1);
    const worker = await workerOf(ha);
    await ha.writeTemplate(`${builtInTemplate.text}\nbackend unused from http\n`);
    await until('a reload', async () => (await workerOf(ha)) !== worker);
    await ha.killService('handler');
    await startGunicorn('shop2', 'shop', 'on');
    await shop.container.stop();
    expect(await upload()).toBe('1000000');
  });

  it('a stopping balancer completes its uploads and downloads', async () => {
    const small = stalledUpload(ha, 'shop.test/', 100);
    const upload = stalledUpload(ha, 'shop.test/', 1e6);
    const download = await stalledDownload(ha, 'shop.test/download?60');
    await untilStreams(ha, NGINX, 2);
    const stopped = ha.container.stop();
    await untilBypassed();
    expect(await upload()).toBe('1000000');
    await until(
      'HAProxy to stop listening',
      async () => (await ha.container.logs()).includes('Exiting Master process'),
      { limitMs: 40_000 },
    );
    expect([await small(), await download(), await stopped]).toEqual(['100', 60e6, 0]);
  });
});

it('a buffering balancer whose handler is down still stops by itself', async () => {
  const env = { ROLLCALL_DRAIN_SECONDS: '1', ROLLCALL_STOP_SECONDS: '1', ROLLCALL_JOIN: 'plain' };
  ha = await cluster.balancer('last', { env, tmpfs: { [BUFFERS]: 'mode=1777,size=200m' } });
  await untilBuffering();
  stalledUpload(ha, 'shop.test/', 100);
  await untilStreams(ha, 'fe=clients', 1);
  await ha.container.exec(['s6-svc', '-wD', '-Ok', '/run/rollcall/scandir/handler']);
  // The engine's timeout would cause 137.
  expect(await ha.container.stop()).toBe(70);
});
