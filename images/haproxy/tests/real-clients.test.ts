import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import type { NodeResponses } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { requestSecurely } from './https/secure-request.ts';
import { pythonImage, startPython } from './python/servers.ts';
import { send, untilRouted } from './scripted/services.ts';

const APP = readFileSync(new URL('streaming/app.js', import.meta.url), 'utf8');
const NODE_SERVICES = {
  node: {},
  compressed: { ROLLCALL_SET: 'compression=on' },
  buffered: { ROLLCALL_SET: 'buffering=on' },
  h2c: { ROLLCALL_APP_PROTOCOL: 'h2c' },
};
const SERVICES = [...Object.keys(NODE_SERVICES), 'uvicorn'];

let cluster: Cluster;
let ha: Balancer;
/** Its container also runs the clients curl and openssl. */
let uvicorn: ClusterNode;

const hostOf = (service: string) => `${service}.internal`;

async function startBalancer(name: string, env: Record<string, string>): Promise<Balancer> {
  const balancer = await cluster.balancer(name, {
    ports: [80, 443, 1936],
    env: { ROLLCALL_HTTPS: 'on', ...env },
  });
  await untilRouted(balancer, SERVICES);
  for (const host of Object.keys(NODE_SERVICES).map(hostOf)) {
    await until(`the certificate of ${host}`, () => requestSecurely(balancer, host));
  }
  // Only nginx rejects this path.
  await until('buffering', async () => (await send(balancer, `${hostOf('buffered')}/%zz`)).status === 400);
  return balancer;
}

beforeAll(async () => {
  cluster = await Cluster.open('real-clients', AMPLE_TIME);
  uvicorn = await startPython(cluster, 'uvicorn', {
    image: await pythonImage(cluster),
    server: 'uvicorn',
    app: new URL('python/disconnect.py', import.meta.url),
    env: { ROLLCALL_ROUTE: `${hostOf('node')}/uvicorn` },
  });
  for (const [name, env] of Object.entries(NODE_SERVICES)) {
    await cluster.web(name, {
      files: { '/app/server.mjs': APP },
      env: {
        ROLLCALL_COMMAND: 'node /app/server.mjs',
        ROLLCALL_SERVICE: name,
        ROLLCALL_ROUTE: hostOf(name),
        ...env,
      },
    });
  }
  ha = await startBalancer('ha', { ROLLCALL_QUIC: 'on' });
});
afterAll(() => cluster?.close());

const shell = async (script: string) => (await uvicorn.container.exec(['sh', '-c', script])).stdout;
const curl = (options: string) => `curl --silent --insecure --noproxy '*' --connect-to ::ha: ${options}`;

/** Waits until a service's app has logged a line. @returns how often it has */
function untilLogged(service: string, line: string): Promise<number> {
  const node = cluster.nodes.find(({ name }) => name === service);
  return until(
    `${service} to log "${line}"`,
    async () => ((await node?.container.logs()) ?? '').split(line).length - 1,
    { accept: (count) => count > 0, limitMs: 60_000 },
  );
}

async function openHttp2(service: string, balancer = ha): Promise<ClientHttp2Session> {
  const options = { servername: hostOf(service), rejectUnauthorized: false, maxSessionMemory: 100 };
  const session = connectHttp2(`https://127.0.0.1:${balancer.container.port(443)}`, options);
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  return session;
}

const post = (session: ClientHttp2Session, service: string, path: string, bytes: number) =>
  session
    .request({ ':method': 'POST', ':authority': hostOf(service), ':path': path, 'content-length': bytes })
    .end(Buffer.alloc(bytes));

describe('uploads', () => {
  it.each(['node', 'h2c'])(
    'an HTTP/2 client may send 16 MiB per round trip to the service %s',
    async (service) => {
      const session = await openHttp2(service);
      expect(session.remoteSettings.initialWindowSize).toBe(16 * 2 ** 20);
      expect(await text(post(session, service, '/', 10e6))).toBe('10000000');
    },
  );

  it("one that its client has paused does not block the connection's other streams", async () => {
    const session = await openHttp2('node');
    const paused = session.request({ ':method': 'POST', ':authority': hostOf('node') });
    await new Promise((resolve) => paused.write(Buffer.alloc(5e6), resolve));
    expect(await text(post(session, 'node', '/', 5e6))).toBe('5000000');
    expect(await text(paused.end('!'))).toBe('5000001');
  });

  it.each(['node', 'h2c'])(
    'one that the service %s does not read blocks no other connection',
    async (service) => {
      post(await openHttp2(service), service, '/wait?unread', 20e6);
      await untilLogged(service, 'waiting /wait?unread');
      expect(await text(post(await openHttp2(service), service, '/', 1e6))).toBe('1000000');
    },
  );

  it('with buffering, one that the app does not read blocks no other stream either', async () => {
    const session = await openHttp2('buffered');
    await once(post(session, 'buffered', '/wait?unread', 60e6), 'finish');
    await untilLogged('buffered', 'waiting /wait?unread');
    expect(await text(post(session, 'buffered', '/', 1e6))).toBe('1000000');
  });

  it('HTTP/3 carries them, and the balancer logs its limit', async () => {
    const upload = curl(`--http3-only --data-binary @- https://${hostOf('node')}`);
    expect(await shell(`head --bytes 1000000 /dev/zero | ${upload}`)).toBe('1000000');
    expect(JSON.stringify(await ha.container.logsJson('handler'))).toContain('ROLLCALL_QUIC=on slows down');
  });
});

describe.each(['node', 'compressed', 'buffered'])('server-sent events from the service %s', (service) => {
  async function subscribe(path: string): Promise<IncomingMessage> {
    const headers = { host: hostOf(service), connection: 'keep-alive', 'accept-encoding': 'gzip' };
    const [response] = await once(get(`${ha.url}${path}`, { headers, agent: false }), 'response');
    onTestFinished(() => void response.destroy());
    return response;
  }

  it('have their headers before the first event', async () => {
    expect((await subscribe('/no-events')).headers['content-type']).toBe('text/event-stream');
  });

  // A busy machine can delay any event, but the kernel would hold every one.
  it('are not held for 200 ms', async () => {
    const response = await subscribe('/events');
    const events = response.headers['content-encoding'] ? response.pipe(createGunzip()) : response;
    let shortestMs = Infinity;
    events.on('data', (chunk) => {
      for (const [, sentAt] of String(chunk).matchAll(/data: (\d+)\n\n/g)) {
        shortestMs = Math.min(shortestMs, Date.now() - Number(sentAt));
      }
    });
    await until('a prompt event', () => shortestMs, { accept: (ms) => ms < 150, limitMs: 30_000 });
  });
});

describe('a client that leaves', () => {
  /** @returns a function that stops curl */
  async function startCurl(options: string) {
    const pid = await shell(`${curl(options)} >/dev/null 2>&1 & echo $!`);
    return () => shell(`kill ${pid}`);
  }

  it.each([
    ['uvicorn', '--http1.1', 'node.internal/uvicorn'],
    ['uvicorn', '--http1.1 --data order', 'node.internal/uvicorn'],
    ['uvicorn', '--http2', 'node.internal/uvicorn'],
    ['node', '--http1.1', 'node.internal/wait'],
    ['compressed', '--http1.1 --compressed', 'compressed.internal/wait'],
    ['buffered', '--http1.1', 'buffered.internal/wait'],
    ['h2c', '--http2 --data call', 'h2c.internal/wait'],
  ])('the service %s learns that `curl %s` has left, and gets no retry', async (service, options, target) => {
    const url = new URL(`https://${target}?${randomUUID()}`);
    const path = url.pathname + url.search;
    const leave = await startCurl(`${options} '${url}'`);
    await untilLogged(service, `waiting ${path}`);
    await leave();
    await untilLogged(service, `left ${path}`);
    expect(await untilLogged(service, `waiting ${path}`)).toBe(1);
  });

  it('does not hide from a deploy that the app hangs', async () => {
    const script = `require('node:http').get({ socketPath: '/run/rollcall/balancer.sock', path: '/responses/uvicorn' },
      (response) => response.pipe(process.stdout))`;
    const counts = async () => {
      const { responses } = JSON.parse((await ha.container.exec(['node', '-e', script])).stdout);
      return (responses as NodeResponses[])[0]?.urls?.find(({ url }) => url === 'GET /uvicorn/hung');
    };
    const leave = await startCurl('--http1.1 https://node.internal/uvicorn/hung');
    await until('the request to be delayed', async () => (await counts())?.waiting === 1);
    await leave();
    const { waiting, total } = await until('its log line', counts, {
      accept: (url) => url?.total.slow === 1,
    });
    expect(waiting + (total.unfinished ?? 0)).toBe(1);
  });

  it('is not counted as a response of the app', async () => {
    const metrics = (await request(`http://127.0.0.1:${ha.container.port(1936)}/metrics/rollcall`)).text();
    const counts = metrics.split('\n').filter((line) => line.includes('method='));
    expect(counts.join()).toContain('service="node"');
    expect(counts.join()).not.toContain('service="uvicorn"');
  });
});

it.each(['X25519:P-256', 'X25519MLKEM768:X25519', 'P-256:X25519', 'P-384:X25519'])(
  'a TLS handshake with %s takes one round trip',
  async (groups) => {
    const messages = await shell(
      `openssl s_client -connect ha:443 -servername ${hostOf('node')} -groups ${groups} -msg </dev/null`,
    );
    expect(messages.match(/ClientHello|Finished/g)).toEqual(['ClientHello', 'Finished', 'Finished']);
  },
);

it('a response can have almost 48 KiB of headers', async () => {
  expect((await send(ha, `${hostOf('node')}/large-headers`)).headers['large']).toHaveLength(47 * 1024);
});

it('variables allow half-closing clients, and set the HTTP/2 window', async () => {
  const other = await startBalancer('other', {
    ROLLCALL_ABORT_ON_CLOSE: 'off',
    ROLLCALL_UPLOAD_WINDOW_KB: '64',
  });
  for (const service of Object.keys(NODE_SERVICES)) {
    const socket = connect(other.container.port(80), '127.0.0.1');
    socket.end(`GET /late HTTP/1.1\r\nhost: ${hostOf(service)}\r\n\r\n`);
    expect(await text(socket), service).toMatch(/^HTTP\/1.1 200 .*late/s);
  }
  expect((await openHttp2('node', other)).remoteSettings.initialWindowSize).toBe(65_536);
});
