import { readFileSync } from 'node:fs';
import { type ConnectionOptions, connect } from 'node:tls';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  type ClusterNode,
  request,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { type Certificates, createCertificates } from './cdn/certificates.ts';
import { requestSecurely } from './https/secure-request.ts';
import { pythonImage, startPython } from './python/servers.ts';
import { type Received, script, send, startScripted, untilRouted } from './scripted/services.ts';

/** These addresses only appear as text, in the PROXY protocol and in headers. */
const CLOUDFLARE = '173.245.48.1';
const CLOUDFLARE_IPV6 = '2a06:98c7::1';
const WORKER = '2a06:98c0:3600::103';
const VISITOR = '203.0.113.7';
const OFFICE = '198.51.100.1';
/** More than fit on one line of haproxy.cfg. */
const OTHER_PROXIES = Array.from({ length: 100 }, (_, index) => `192.0.2.${index + 1}`);
const OTHER_PROXY = '192.0.2.100';

/** The only host with a custom certificate, and so the only one that is redirected to HTTPS. */
const SHOP = 'shop.test';
const TLS_PORT = 6000;
const SERVICES = {
  shop: { route: `${SHOP},plain.test` },
  native: { route: 'native.test', settings: [`allow-from=Cloudflare,${OFFICE}`] },
  lua: { route: 'lua.test', settings: [`allow-from=cloudflare,${OFFICE}`, 'redirect-slash=remove'] },
  office: { route: 'office.test', settings: [`allow-from=${OFFICE},${CLOUDFLARE}`] },
  stream: { route: `tls:${SHOP}:${TLS_PORT}` },
};
const SHOWS_NATIVE = '  http-after-response set-header x-native 1 if { var(txn.native) -m found }\n';

let cluster: Cluster;
let certificates: Certificates;
let edge: TestContainer;
let uvicorn: ClusterNode;
/** Trusts Cloudflare and the other proxies. */
let trusting: Balancer;
/** Trusts only another proxy. */
let unaware: Balancer;
/** Requires a client certificate. */
let locked: Balancer;

beforeAll(async () => {
  cluster = await Cluster.open('cdn', AMPLE_TIME);
  certificates = await createCertificates(cluster.stage, SHOP);
  const site = certificates.site.key + certificates.site.cert;
  const image = await pythonImage(cluster);
  edge = await cluster.stage.run({
    image,
    network: cluster.network,
    entrypoint: ['/opt/rollcall/bin/node', '/app/edge.mjs'],
    files: { '/app/edge.mjs': readFileSync(new URL('cdn/edge.js', import.meta.url)), '/app/site.pem': site },
  });
  const start = (name: string, env: object, files: object = {}) =>
    cluster.balancer(name, {
      ports: [80, 443],
      env: { ROLLCALL_HTTPS: 'on', ROLLCALL_HTTPS_HOSTS: SHOP, ROLLCALL_QUIC: 'on', ...env },
      files: { '/etc/rollcall/certificates/site.pem': site, ...files },
    });
  const behind = (...proxies: string[]) => ({
    ROLLCALL_TRUSTED_PROXIES: [edge.address, ...proxies].join(),
    ROLLCALL_PROXY_PROTOCOL: 'on',
  });
  trusting = await start('trusting', behind('cloudflare', ...OTHER_PROXIES), {
    '/etc/rollcall/haproxy.cfg.hbs': builtInTemplate.text.replace(
      /^frontend clients .*\n/m,
      `$&${SHOWS_NATIVE}`,
    ),
  });
  const python = { image, server: 'uvicorn', app: new URL('python/visitor.py', import.meta.url) } as const;
  [unaware, locked, uvicorn] = await Promise.all([
    start('unaware', {
      ...behind(OTHER_PROXY),
      ROLLCALL_TRUST_FORWARDED_HOST: 'off',
      ROLLCALL_ACCESS_LOG: 'on',
    }),
    start(
      'locked',
      { ROLLCALL_CLIENT_CA_FILE: '/ca.pem', ROLLCALL_TRUSTED_PROXIES: '0.0.0.0/0' },
      { '/ca.pem': `\ufeff${certificates.ca.cert.replaceAll('\n', '\r\n')}` },
    ),
    startPython(cluster, 'uvicorn', python),
    startPython(cluster, 'forwarded', { ...python, env: { FORWARDED_ALLOW_IPS: '*' } }),
    ...Object.entries(SERVICES).map(([name, service]) => startScripted(cluster, name, service)),
  ]);
  for (const ha of [trusting, unaware, locked]) {
    await untilRouted(ha, ['uvicorn', 'forwarded', ...Object.keys(SERVICES)]);
    await until('the certificate', async () => (await send(ha, `${SHOP}/`)).status === 308);
  }
});
afterAll(() => cluster?.close());

interface Visit {
  /** The CDN's address. */
  readonly address?: string;
  readonly visitor?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const edgeHeader = (ha: Balancer, { address = CLOUDFLARE, visitor = VISITOR }: Visit = {}) =>
  JSON.stringify({ origin: ha.container.address, address, visitor });

const visit = (ha: Balancer, host: string, options: Visit = {}) =>
  request(`http://${edge.address}:8080/`, {
    headers: { host, 'x-edge': edgeHeader(ha, options), ...options.headers },
  });

const headersAtApp = async (ha: Balancer, options: Visit) =>
  (await visit(ha, 'plain.test', options)).json<Received>().headers;

const curl = (endpoint: string, ...words: string[]) =>
  uvicorn.container.exec([
    'curl',
    '-ksSL',
    '--max-redirs',
    '10',
    '--noproxy',
    '*',
    '--connect-to',
    `::${endpoint}`,
    ...words,
  ]);

/** Visits a URL over HTTPS through the CDN, and follows redirects. */
const browse = (ha: Balancer, target: string, ...words: string[]) =>
  curl(`${edge.address}:8443`, '-H', `x-edge: ${edgeHeader(ha)}`, ...words, `https://${target}`);

describe('a CDN that connects over HTTP', () => {
  const redirectTo = (url: string) => [
    '-H',
    `x-script: ${script({ status: 301, headers: [['location', url]] })['x-script']}`,
  ];

  it.each([
    ['the balancer', SHOP, []],
    ['the app', 'plain.test', redirectTo('https://plain.test/cart?a')],
  ])('is reported if %s redirects it in a loop', async (_, host, words) => {
    expect((await browse(unaware, `${host}/cart?a`, ...words)).stderr).toContain('Maximum (10) redirects');
    await until('the hint', () => balancerStatus(unaware), {
      accept: ({ redirectProblem = '' }) =>
        redirectProblem.startsWith(`${host} seems to be in a redirect loop`),
    });
    expect(await unaware.container.logs()).not.toContain('redirect-loop');
  });

  it('gets a redirect that Lua sends', async () => {
    expect(
      JSON.parse((await browse(unaware, 'lua.test/cart/', '--no-location', '-w', '%{json}')).stdout),
    ).toMatchObject({
      response_code: 308,
      redirect_url: 'http://lua.test/cart',
    });
  });

  it("is served once it is trusted, and only its visitors' HTTP requests are redirected", async () => {
    const { headers } = JSON.parse((await browse(trusting, SHOP)).stdout);
    expect(headers).toMatchObject({ 'x-forwarded-proto': 'https', 'x-forwarded-port': '443' });
    expect((await visit(trusting, SHOP)).status).toBe(308);
  });
});

describe("a visitor's X-Forwarded headers", () => {
  const headers = { 'x-forwarded-for': OFFICE, 'x-forwarded-host': 'evil.test', 'x-forwarded-port': '666' };
  const real = { 'x-forwarded-for': VISITOR, 'x-forwarded-host': 'plain.test', 'x-forwarded-port': '80' };

  it.each<[string, Visit, string]>([
    ['over IPv4', {}, VISITOR],
    ['over IPv6', { address: CLOUDFLARE_IPV6 }, VISITOR],
    ['from a Worker', { visitor: WORKER }, WORKER],
    ['and another proxy', { address: OTHER_PROXY, visitor: `${WORKER}, ${CLOUDFLARE}` }, WORKER],
    [
      'and two other proxies',
      { address: OTHER_PROXY, visitor: `${VISITOR}, ${CLOUDFLARE}, ${OTHER_PROXY}` },
      VISITOR,
    ],
  ])('do not reach the app through Cloudflare %s', async (_, path, client) => {
    expect(await headersAtApp(trusting, { ...path, headers })).toMatchObject({
      ...real,
      'x-forwarded-for': client,
    });
  });

  it('set the host and port through another proxy, unless ROLLCALL_TRUST_FORWARDED_HOST is off', async () => {
    const path = { address: OTHER_PROXY, headers };
    expect(await headersAtApp(trusting, path)).toMatchObject({ ...headers, 'x-forwarded-for': VISITOR });
    expect(await headersAtApp(unaware, path)).toMatchObject(real);
  });
});

it("uvicorn gets the visitor's protocol and real address only with FORWARDED_ALLOW_IPS", async () => {
  const forged = ['-H', `x-forwarded-for: ${OFFICE}`];
  expect((await browse(trusting, 'uvicorn.test', ...forged)).stdout).toBe(
    `http ${trusting.container.address}`,
  );
  expect((await browse(trusting, 'forwarded.test', ...forged)).stdout).toBe(`https ${VISITOR}`);
});

describe.each(['native', 'lua'])('allow-from=cloudflare (%s)', (service) => {
  it.each<[Visit, number]>([
    [{ address: CLOUDFLARE }, 200],
    [{ address: CLOUDFLARE_IPV6 }, 200],
    [{ address: OTHER_PROXY, visitor: `${VISITOR}, ${CLOUDFLARE}` }, 200],
    [{ address: OFFICE }, 200],
    [{ address: '173.245.64.0' }, 403],
    [{ address: '2a06:98c8::' }, 403],
    [{ address: VISITOR, visitor: CLOUDFLARE }, 403],
    [{ address: OTHER_PROXY, visitor: `${CLOUDFLARE}, ${VISITOR}` }, 403],
  ])('responds to %j with %i, whether or not Cloudflare is trusted', async (path, expected) => {
    const { status, headers } = await visit(trusting, `${service}.test`, path);
    expect([status, 'x-native' in headers]).toEqual([expected, service === 'native' && expected === 200]);
    expect((await visit(unaware, `${service}.test`, path)).status).toBe(expected);
  });
});

it('addresses in allow-from are compared with the visitor of a trusted CDN', async () => {
  expect((await visit(trusting, 'office.test', { visitor: OFFICE })).status).toBe(200);
  expect((await visit(trusting, 'office.test')).status).toBe(403);
});

describe('with ROLLCALL_CLIENT_CA', () => {
  interface Pull {
    /** The response's status, or the code of the connection's error. */
    outcome?: string | undefined;
    isResumed?: boolean;
    session?: Buffer;
  }

  function pull(options: ConnectionOptions): Promise<Pull> {
    const host = locked.container.address;
    const socket = connect({ host, port: 443, servername: SHOP, ca: certificates.site.cert, ...options });
    const result: Pull = {};
    socket.on('secureConnect', () => {
      result.isResumed = socket.isSessionReused();
      socket.write(`GET / HTTP/1.1\r\nHost: ${SHOP}\r\nConnection: close\r\n\r\n`);
    });
    socket.on('session', (session) => {
      result.session = session;
    });
    socket.on('data', (chunk) => {
      result.outcome ??= String(chunk).split(' ')[1];
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      result.outcome ??= code;
    });
    return new Promise((resolve) => socket.on('close', () => resolve(result)));
  }

  describe.each(['TLSv1.2', 'TLSv1.3'] as const)('%s', (maxVersion) => {
    it("needs that CA's certificate", async () => {
      for (const client of [{}, certificates.stranger])
        expect((await pull({ maxVersion, ...client })).outcome).toMatch(/^(ERR_SSL|ECONNRESET|EPIPE)/);
    });

    it('serves a resumed session that began with the certificate', async () => {
      const { outcome, session } = await pull({ maxVersion, ...certificates.client });
      expect(outcome).toBe('200');
      expect(await pull({ maxVersion, session })).toMatchObject({ outcome: '200', isResumed: true });
    });

    it('rejects a resumed session that began without it, at the port of a tls: route', async () => {
      const { outcome, session } = await pull({ maxVersion, port: TLS_PORT });
      expect(outcome).toBe('200');
      expect(await pull({ maxVersion, session })).toMatchObject({ outcome: '403', isResumed: true });
    });
  });

  it('HTTP/2 needs the certificate', async () => {
    expect((await requestSecurely(locked, SHOP, certificates.client)).status).toBe(200);
    await expect(requestSecurely(locked, SHOP)).rejects.toThrow();
  });

  it('HTTP serves only redirects and ACME challenges, even to a trusted proxy', async () => {
    const responses = await Promise.all([
      send(locked, 'plain.test/'),
      send(locked, `${SHOP}/`, { headers: { 'x-forwarded-proto': 'https' } }),
      send(locked, 'plain.test/.well-known/acme-challenge/../../'),
      send(locked, `${SHOP}/.well-known/acme-challenge/token`),
    ]);
    expect(responses.map(({ status }) => status)).toEqual([403, 403, 403, 200]);
  });

  it('HTTP/3 is off', async () => {
    const get = (ha: Balancer) => curl(`${ha.container.address}:443`, '--http3-only', `https://${SHOP}/`);
    expect((await get(unaware)).stdout).toContain('"node":"shop"');
    expect(await get(locked)).toMatchObject({ stdout: '', stderr: expect.stringMatching(/connect/i) });
  });

  it('a custom template without its rules is not used', async () => {
    await locked.writeTemplate(readFileSync(new URL('templates/second.cfg.hbs', import.meta.url), 'utf8'));
    const problem = await until('the problem', async () => (await balancerStatus(locked)).templateProblem);
    expect(problem).toContain('has no rule that requires a client certificate');
    expect((await send(locked, 'plain.test/')).status).toBe(403);
  });
});
