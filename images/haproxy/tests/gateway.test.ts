import { once } from 'node:events';
import { Agent } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { Agent as SecureAgent } from 'node:https';
import { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { type Balancer, request, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { Client } from './gateway/client.ts';
import {
  type App,
  GATEWAY,
  HOLDER_PORT,
  openApp,
  SOCKETS,
  startBalancer,
  startGateway,
  startHolder,
  startPart,
  untilChecked,
  volumeAt,
} from './gateway/server.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let shop: App;
let blog: App;
let shopBalancer: Balancer;
let blogBalancer: Balancer;
let holders: Record<'http' | 'https', TestContainer>;
let links: Record<'shop' | 'blog', TestContainer>;
let gateway: TestContainer;
let client: Client;

const PORTS = ['http 0.0.0.0:80', 'https 0.0.0.0:443'];
const linesOf = (app: string) => [`app ${app}`, `host ${app}.test ${app}`, `host ${app}.localhost ${app}`];
const tableWith = (...lines: string[]) =>
  [...PORTS, ...linesOf('shop'), ...linesOf('blog'), ...lines].join('\n');
const OPEN_FILES = 300;

async function apply(table: string): Promise<void> {
  expect(await gateway.exec([GATEWAY, 'apply', table])).toMatchObject({ exitCode: 0, stderr: '' });
}

const untilOutcome = (expected: string, ...args: Parameters<Client['outcome']>) =>
  until(`${expected} for ${args[0]}`, () => client.outcome(...args), {
    accept: (outcome) => outcome === expected,
  });

/** Options for a connection that starts with a PROXY header. */
function from(address: string, servername?: string) {
  const socket = client.connect(servername ? 'https' : 'http');
  socket.write(`PROXY TCP4 ${address} 192.0.2.1 1234 80\r\n`);
  const createConnection = () =>
    servername ? connectTls({ socket, servername, rejectUnauthorized: false }) : socket;
  return { agent: undefined, createConnection };
}

async function outcomeOn(session: ClientHttp2Session, host: string): Promise<string> {
  const stream = session.request({ ':authority': host });
  const [[headers], body] = await Promise.all([once(stream, 'response'), text(stream)]);
  return headers[':status'] === 200 ? body : String(headers[':status']);
}

beforeAll(async () => {
  stage = await Stage.open('gateway');
  const shared = await volumeAt(stage, 'shared', '/var/lib/rollcall-gateway');
  [shop, blog] = await Promise.all([openApp('shop', stage, shared), openApp('blog', stage, shared)]);
  holders = { http: await startHolder(shop, 80), https: await startHolder(shop, 443) };
  client = new Client(holders);
  [shopBalancer, blogBalancer] = await Promise.all([startBalancer(shop, 'ha'), startBalancer(blog, 'ha')]);
  await untilOutcome('shop', 'https://shop.localhost');
});

afterAll(async () => {
  await Promise.all([shop?.cluster.close(), blog?.cluster.close()]);
  await stage?.close();
});

it("the dashboard's holder starts and restarts without cutting a public connection", async () => {
  const works = await client.upgrade('http://shop.test');
  const outcomes = await client.outcomesDuring('shop', async () => {
    const holder = await startHolder(shop, 1936);
    const untilServed = () =>
      until('the dashboard', () => request(`http://${holder.address}:${HOLDER_PORT}/`));
    await untilServed();
    await holder.restart();
    await untilServed();
  });
  expect(outcomes).toEqual(['shop']);
  expect(await works()).toBe(true);
});

it('the first app loses no request and no upgraded connection when the gateway and a second app arrive', async () => {
  const works = await client.upgrade('https://shop.localhost');
  const outcomes = await client.outcomesDuring('shop', async () => {
    links = { shop: await startPart(shop, ['link', 'shop']), blog: await startPart(blog, ['link', 'blog']) };
    gateway = await startGateway(shop);
    await apply(tableWith());
    for (let sent = 0; sent < 20; sent++) expect(await client.outcome('http://blog.test')).toBe('blog');
    await untilOutcome('blog', 'https://blog.localhost');
  });
  expect(outcomes).toEqual(['shop']);
  expect(await works()).toBe(true);
  expect(await balancerStatus(shopBalancer)).toMatchObject({ acceptsGateway: true });
});

it('one connection alternates between the apps, over HTTP/1 and over HTTP/2', async () => {
  const agent = new Agent({ keepAlive: true });
  const session = connectHttp2(`http://${holders.http.address}:${HOLDER_PORT}`);
  for (const [index, app] of ['shop', 'blog', 'shop', 'blog'].entries()) {
    const headers = { host: `${app.toUpperCase()}.test.:80` };
    expect(await client.post('http://any', { agent, headers })).toMatchObject({
      outcome: app,
      isReused: index > 0,
    });
    expect(await outcomeOn(session, `${app}.test`)).toBe(app);
  }
  agent.destroy();
  session.close();
});

it("a TLS connection serves all hosts of its app, and gets 421 for another app's", async () => {
  await untilOutcome('421', 'https://blog.localhost', { servername: 'shop.localhost' });
  const session = connectHttp2(`https://${holders.https.address}:${HOLDER_PORT}`, {
    servername: 'shop.localhost',
    rejectUnauthorized: false,
  });
  expect(await outcomeOn(session, 'blog.localhost')).toBe('421');
  expect(await outcomeOn(session, 'shop.test')).toBe('shop');
  session.close();
});

it('a ClientHello that arrives in pieces is routed', async () => {
  const raw = client.connect('https').setNoDelay();
  const socket = new Duplex({
    read() {},
    write(chunk: Buffer, _, done) {
      raw.write(chunk.subarray(0, 20));
      setTimeout(() => raw.write(chunk.subarray(20), () => done()), 50);
    },
  });
  raw.on('data', (chunk) => socket.push(chunk));
  const createConnection = () =>
    connectTls({ socket, servername: 'blog.localhost', rejectUnauthorized: false });
  expect(await client.outcome('https://blog.localhost', { agent: undefined, createConnection })).toBe('blog');
  raw.destroy();
});

it('a ClientHello that spans two TLS records reaches no app', async () => {
  const raw = client.connect('https');
  const record = (body: Buffer) => Buffer.from([22, 3, 1, body.length >> 8, body.length & 255, ...body]);
  const socket = new Duplex({
    read() {},
    write: (hello: Buffer) =>
      raw.write(Buffer.concat([hello.subarray(5, 60), hello.subarray(60)].map(record))),
  });
  const tls = connectTls({ socket, servername: 'blog.localhost' });
  await new Promise((resolve) => raw.on('data', resolve).on('error', resolve).on('close', resolve));
  expect(raw.bytesRead).toBe(0);
  tls.destroy();
});

it('an unknown host, or one whose link does not run, reaches no app', async () => {
  await apply(tableWith(...linesOf('wiki')));
  expect(await client.outcome('http://wiki.test')).toBe('503');
  expect(await client.outcome('http://unknown.test')).toBe('503');
  expect(await client.outcome('https://both.localhost')).toMatch(/disconnected|ECONNRESET/);
});

it('each app responds to its own ACME challenges', async () => {
  const challenge = (app: string) =>
    client.outcome(`http://${app}.localhost/.well-known/acme-challenge/token`);
  const responses = await Promise.all(['shop', 'blog'].map(challenge));
  for (const response of responses) expect(response).toMatch(/^token\.[\w-]{43}$/);
  expect(responses[0]).not.toBe(responses[1]);
});

it('only the app that has the UDP port advertises HTTP/3', async () => {
  expect((await client.post('https://shop.localhost')).headers).toHaveProperty('alt-svc');
  expect((await client.post('https://blog.localhost')).headers).not.toHaveProperty('alt-svc');
});

it('an exact name wins, then the longest wildcard, then the default app, and a new table loses nothing', async () => {
  const tunnels = await Promise.all(
    ['http://blog.test', 'https://blog.localhost'].map((url) => client.upgrade(url)),
  );
  const table = tableWith(
    'default shop',
    'host *.a.test blog',
    'host *.b.a.test shop',
    'host c.b.a.test blog',
  );
  const owners = {
    'x.y.a.test': 'blog',
    'x.b.a.test': 'shop',
    'c.b.a.test': 'blog',
    'a.test': 'shop',
    'xa.test': 'shop',
  };
  const outcomes = await client.outcomesDuring('blog', async () => {
    await apply(table);
    for (const [host, owner] of Object.entries(owners)) {
      expect(await client.outcome(`http://${host}`), host).toBe(owner);
      await untilOutcome(owner, `https://${host}`, { servername: `${owner}.localhost` });
      await untilOutcome('421', `https://${host}`, {
        servername: `${owner === 'shop' ? 'blog' : 'shop'}.localhost`,
      });
    }
  });
  expect(outcomes).toEqual(['blog']);
  for (const works of tunnels) expect(await works()).toBe(true);
  expect(await blogBalancer.container.readFile(`${SOCKETS}/gateway.hosts`)).not.toContain('shop');
});

it('a kept TLS connection follows its host to another app', async () => {
  const agent = new SecureAgent({ keepAlive: true });
  for (const app of ['shop', 'blog']) {
    await apply(tableWith(`host both.localhost ${app}`));
    await untilOutcome(app, 'https://both.localhost', { agent });
  }
  agent.destroy();
});

it("a balancer is replaced without a loss, and its trusted proxies are not its neighbor's", async () => {
  const outcomes = await client.outcomesDuring('blog', async () => {
    const previous = blogBalancer;
    blogBalancer = await startBalancer(blog, 'ha2', {
      ROLLCALL_TRUSTED_PROXIES: '0.0.0.0/0',
      ROLLCALL_MAX_HEADER_KB: '128',
      ROLLCALL_ABORT_ON_CLOSE: 'off',
    });
    await previous.container.stop();
  });
  expect(outcomes).toEqual(['blog']);
  const socket = client.connect('http');
  await once(socket, 'connect');
  const headers = { 'x-forwarded-for': '203.0.113.9' };
  for (const [app, address] of Object.entries({ shop: socket.localAddress, blog: '203.0.113.9' }))
    for (const url of [`http://${app}.test`, `https://${app}.localhost`])
      expect((await client.post(url, { headers })).headers['x-client'], url).toBe(address);
  socket.destroy();
});

it("each app's settings for large headers and for clients that close apply on the HTTP port", async () => {
  await apply(tableWith('headers 128 blog', 'half-close blog'));
  const cookie = (bytes: number) => ({ headers: { cookie: 'x'.repeat(bytes) } });
  expect(await client.outcome('http://blog.test', cookie(128_000))).toBe('blog');
  expect(await client.outcome('http://shop.test', cookie(32_000))).toBe('shop');
  expect(await client.outcome('http://shop.test', cookie(40_000))).toBe('431');
  expect(await text(client.connect('http').end('GET / HTTP/1.0\r\nHost: blog.test\r\n\r\n'))).toMatch(
    /blog$/,
  );

  const waiting = client
    .start('http://shop.test/wait')
    .on('error', () => undefined)
    .end();
  await until('the request', async () => (await shop.node.logs()).includes('/wait has arrived'));
  waiting.destroy();
  await until('the app to notice', async () => (await shop.node.logs()).includes('/wait was abandoned'));
});

it('the gateway is replaced without a loss, and kept connections move to the new one', async () => {
  const previous = gateway;
  const outcomes = await client.outcomesDuring('blog', async () => {
    gateway = await startGateway(shop, { nofile: OPEN_FILES });
    expect(await previous.stop()).toBe(0);
  });
  expect(outcomes).toEqual(['blog']);
  expect(await previous.logs()).toContain('All workers exited');
});

it('an app at its connection limit leaves room for its neighbor', async () => {
  const tunnels = await Promise.all(
    Array.from({ length: OPEN_FILES / 3 }, () => client.upgrade('http://shop.test')),
  );
  expect(await client.outcome('http://shop.test')).toBe('503');
  expect(await client.outcome('https://blog.localhost')).toBe('blog');
  for (const works of tunnels) expect(await works()).toBe(true);
});

it.each(['first', 'last'])('after a power cut, the gateway can start %s', async (position) => {
  const others = [holders.http, holders.https, links.shop, links.blog, shopBalancer.container];
  const all = position === 'first' ? [gateway, ...others] : [...others.reverse(), gateway];
  await Promise.all(all.map((each) => each.stop({ timeoutSeconds: 0 })));
  for (const each of all) {
    await each.start();
    if (each === gateway) await untilChecked(gateway);
  }
  const served = await until('the link', () => client.outcome('http://blog.test'), {
    accept: (outcome) => outcome !== '503',
  });
  expect(served).toBe('blog');
  await untilOutcome('shop', 'https://shop.localhost');
});

it("a restarted holder keeps a shared port from the first app's balancer", async () => {
  await gateway.pause();
  onTestFinished(() => gateway.unpause());
  await holders.http.restart();
  const take = () =>
    shopBalancer.container.exec(['s6-ipcclient', `${SOCKETS}/0.0.0.0:80`, 'sh', '-c', 'head -c 1 <&6']);
  expect(await until('the holder', take, { accept: ({ exitCode }) => exitCode === 0 })).toMatchObject({
    stdout: '',
  });
  const { stderr } = await shopBalancer.container.exec([
    'mv',
    `${SOCKETS}/0.0.0.0:80.gateway`,
    `${SOCKETS}/moved`,
  ]);
  expect(stderr).toContain('not permitted');
});

it('the PROXY protocol supplies the address, by a table that another container keeps', async () => {
  const keeper = await startPart(blog, ['keep', tableWith('proxy 0.0.0.0/0')]);
  await untilChecked(keeper);
  expect((await client.post('http://shop.test', from('203.0.113.1'))).headers['x-client']).toBe(
    '203.0.113.1',
  );
  expect(
    (await client.post('https://shop.localhost', from('203.0.113.2', 'shop.localhost'))).headers['x-client'],
  ).toBe('203.0.113.2');
  expect(await keeper.stop()).toBe(0);
});

it("a custom template gets the gateway's clients, and its connection rules see their addresses", async () => {
  const template = `defaults
  mode http
  timeout client 1m
  timeout connect 1m
  timeout server 1m
frontend own
  bind *:80
  tcp-request connection accept if { src 203.0.113.1 203.0.113.2 }
  tcp-request connection reject if { src 203.0.113.0/24 }
  tcp-request session reject if { src 203.0.113.2 }
  http-request return status 200 content-type text/plain lf-string "%[src]"
backend web
  {{> servers}}
`;
  await blogBalancer.container.writeFiles({ '/etc/rollcall/haproxy.cfg.hbs': template });
  const outcomeFrom = (address: string) => client.outcome('http://blog.test', from(address));
  await until('the template', () => outcomeFrom('203.0.113.1'), { accept: (body) => body === '203.0.113.1' });
  await until('the old worker to exit', async () => (await balancerStatus(blogBalancer)).oldWorkers === 0);
  for (const address of ['203.0.113.2', '203.0.113.3'])
    expect(await outcomeFrom(address)).toMatch(/^50[23]$/);
});

it('the first app loses nothing when the second breaks and goes, and takes its ports back', async () => {
  await apply(tableWith());
  const outcomes = await client.outcomesDuring('shop', async () => {
    await blogBalancer.container.kill();
    await apply([...PORTS, ...linesOf('shop')].join('\n'));
    await links.blog.stop();
    await apply('');
    await gateway.stop();
    await links.shop.stop();
    await until('the link to be gone', async () => !(await balancerStatus(shopBalancer)).acceptsGateway);
  });
  expect(outcomes).toEqual(['shop']);
  expect(await shopBalancer.container.list(SOCKETS)).not.toContainEqual(expect.stringContaining('gateway'));
});
