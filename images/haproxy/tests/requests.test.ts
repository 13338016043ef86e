import { readFileSync } from 'node:fs';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Backend } from './backend/backend.ts';
import { inSteadyRotation, untilServing } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';

let cluster: Cluster;
let ha: Balancer;
let nodes: readonly Backend[];

beforeAll(async () => {
  cluster = await Cluster.open('requests', AMPLE_TIME);
  // The 2 s wait for a server can be too short on a busy machine, so this template repeats it.
  const template = builtInTemplate.text.replace(/.*http-request lua\.wait_for_server.*\n/, (line) =>
    line.repeat(100),
  );
  ha = await cluster.balancer('ha', { files: { '/etc/rollcall/haproxy.cfg.hbs': template } });
  nodes = await Promise.all(['s1', 's2', 's3'].map((name) => Backend.start(cluster, name)));
  await untilServing(ha, 's1 UP', 's2 UP', 's3 UP');
});
afterAll(() => cluster?.close());

type Headers = Record<string, string | undefined>;

/** The headers about the client that reached the app. A client could send them itself. */
function clientHeaders(text: string): Headers {
  const { headers } = JSON.parse(text) as { headers: Headers };
  return Object.fromEntries(Object.entries(headers).filter(([name]) => /^x|^forwarded/.test(name)));
}

const FORGED = {
  'x-forwarded-for': '192.0.2.7',
  X_Forwarded_For: '192.0.2.7',
  'x-forwarded-proto': 'https',
  'x-forwarded-host': 'evil.example',
  'x-forwarded-port': '666',
  'x-forwarded-prefix': '/evil',
  'x-real-ip': '192.0.2.7',
  forwarded: 'for=192.0.2.7;host=evil.example',
};

describe("an app gets its client's address", () => {
  /** The address of this test as containers see it. */
  const ownAddress = async () => clientHeaders((await ha.get()).text())['x-real-ip'] ?? '';

  it('from the balancer, whatever headers the client sends', async () => {
    const client = await ownAddress();
    const response = await ha.get('/', { headers: { host: 'shop.example:8080', ...FORGED } });
    expect(clientHeaders(response.text())).toEqual({
      'x-forwarded-for': client,
      'x-forwarded-proto': 'http',
      'x-forwarded-host': 'shop.example:8080',
      'x-forwarded-port': '8080',
      'x-real-ip': client,
    });
  });

  it('from trusted proxies: the last address that is not trusted; also by IPv6', async () => {
    const trusted = `${await ownAddress()},10.0.0.0/8,::1`;
    // Privileged, to enable IPv6 in the container.
    const behind = await cluster.balancer('behind', {
      privileged: true,
      env: { ROLLCALL_TRUSTED_PROXIES: trusted },
    });
    await untilServing(behind, 's1 UP', 's2 UP', 's3 UP');
    const ask = async (headers: Record<string, string>) =>
      clientHeaders((await behind.get('/', { headers: { host: 'origin.example', ...headers } })).text());
    expect(await ask({ ...FORGED, 'x-forwarded-for': '192.0.2.7, 2001:db8::7, 10.0.0.9, 10.0.0.8' })).toEqual(
      {
        'x-forwarded-for': '2001:db8::7',
        'x-forwarded-proto': 'https',
        'x-forwarded-host': 'evil.example',
        'x-forwarded-port': '666',
        'x-real-ip': '2001:db8::7',
      },
    );
    expect(await ask({ 'x-forwarded-for': '192.0.2.7, 198.51.100.1', 'x-forwarded-proto': 'https' })).toEqual(
      {
        'x-forwarded-for': '198.51.100.1',
        'x-forwarded-proto': 'https',
        'x-forwarded-host': 'origin.example',
        'x-forwarded-port': '443',
        'x-real-ip': '198.51.100.1',
      },
    );
    await behind.container.exec(['sh', '-c', 'echo 0 > /proc/sys/net/ipv6/conf/lo/disable_ipv6'], {
      user: '0',
    });
    const get = `require('node:http').get(process.argv[1], (response) => response.pipe(process.stdout))`;
    const inside = async (url: string) => (await behind.container.exec(['node', '-e', get, url])).stdout;
    const text = await until('a response over IPv6', () => inside('http://[::1]/'), { accept: Boolean });
    expect(clientHeaders(text)['x-real-ip']).toBe('::1');
    expect(await inside('http://[::1]:1936/')).toContain('Statistics Report');
    await behind.container.stop();
  });

  it('from the PROXY protocol when it is on, which TCP ports accept as well', async () => {
    const files = { '/app/server.mjs': readFileSync(new URL('services/app.js', import.meta.url), 'utf8') };
    const env = {
      ROLLCALL_COMMAND: 'node /app/server.mjs',
      ROLLCALL_SERVICE: 'db',
      ROLLCALL_ROUTE: 'tcp:5432',
    };
    const db1 = await cluster.web('db1', { files, env });
    const proxied = await cluster.balancer('proxied', {
      ports: [80, 1936, 5432],
      env: { ROLLCALL_TRUSTED_PROXIES: await ownAddress(), ROLLCALL_PROXY_PROTOCOL: 'on' },
    });
    await untilServing(proxied, 'db1 UP', 's1 UP', 's2 UP', 's3 UP');
    const ask = async (port: number, expected: RegExp) => {
      const connection = await KeptConnection.open(`http://127.0.0.1:${proxied.container.port(port)}`);
      connection.write('PROXY TCP4 192.0.2.9 192.0.2.1 5000 80\r\n');
      connection.write(
        'GET / HTTP/1.1\r\nHost: ha\r\nX-Forwarded-For: 192.0.2.7\r\nConnection: close\r\n\r\n',
      );
      return await connection.read(expected);
    };
    const response = await ask(80, /^HTTP\/1.1 200 .*\}$/s);
    expect(clientHeaders(/\{.*\}/s.exec(response)?.[0] ?? '')).toMatchObject({
      'x-forwarded-for': '192.0.2.9',
      'x-real-ip': '192.0.2.9',
    });
    await ask(5432, /"host":"db1"/);
    await proxied.container.stop();
    await db1.container.stop();
    await untilServing(ha, 's1 UP', 's2 UP', 's3 UP');
  });
});

describe('connections to an app', () => {
  interface Connection {
    readonly node: string;
    readonly port: number;
    readonly requests: number;
  }
  beforeAll(() => Promise.all(nodes.map((node) => node.keepIdle(600_000))));

  async function send(client: KeptConnection, method: string, query = ''): Promise<Connection> {
    client.write(`${method} /connection${query} HTTP/1.1\r\nHost: ha\r\nContent-Length: 0\r\n\r\n`);
    return JSON.parse(/\{.*\}$/s.exec(await client.read(/\}$/))?.[0] ?? '');
  }
  const sendFirst = async (method: string) =>
    (await ha.get('/connection', { method, headers: { connection: 'close' } })).json<Connection>();

  it("are reused for a client's first request only if it can be retried", async () => {
    await until('a reused connection', async () => {
      const connections = await Promise.all(Array.from({ length: 9 }, () => sendFirst('GET')));
      return connections.some(({ requests }) => requests > 1);
    });
    for (let round = 0; round < 9; round += 1) expect((await sendFirst('POST')).requests).toBe(1);
  });

  it.each(['GET', 'POST'])('stay with the client that NTLM authenticates by %s', async (method) => {
    await inSteadyRotation(ha, async () => {
      const client = await KeptConnection.open(ha.url);
      const { node, port, requests } = await send(client, method, '?ntlm');
      for (let round = 0; round < 6; round += 1) await sendFirst('GET');
      expect(await send(client, method)).toEqual({ node, port, requests: requests + 1 });
      client.end();
    });
  });
});

describe('an app that closes the connection without a response', () => {
  const broken = async () => (await Promise.all(nodes.map((node) => node.broken()))).reduce((a, b) => a + b);

  it.each([
    ['GET', 2],
    ['POST', 1],
  ])('%s reaches %i of three nodes', async (method, expected) => {
    await inSteadyRotation(ha, async () => {
      const before = await broken();
      expect((await ha.get('/break', { method })).status).toBe(502);
      expect((await broken()) - before).toBe(expected);
    });
  });

  it('causes no error when another node responds', async () => {
    await inSteadyRotation(ha, async () => {
      const responses = await Promise.all(Array.from({ length: 30 }, () => ha.get('/break?node=s2')));
      expect(responses.filter(({ status }) => status !== 200)).toEqual([]);
    });
  });

  it('causes no error when all nodes close their idle connections at once', async () => {
    await Promise.all(nodes.map((node) => node.keepIdle(1)));
    const clients = await Promise.all([1, 2, 3, 4].map(() => KeptConnection.open(ha.url)));
    for (let round = 0; round < 100; round += 1) {
      const responses = await Promise.all(clients.map((client) => client.get('/')));
      expect(responses.filter((response) => !response.startsWith('HTTP/1.1 200'))).toEqual([]);
    }
    for (const client of clients) client.end();
  });
});

it('a request that finds no server up waits for the first one', async () => {
  await Promise.all(nodes.map((node) => node.announce('draining')));
  await untilServing(ha, 's1 MAINT', 's2 MAINT', 's3 MAINT');
  const response = ha.get('/', { limitMs: 300_000 });
  await nodes[0]?.announce('ready');
  expect((await response).status).toBe(200);
});
