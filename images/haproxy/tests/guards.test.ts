import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { explainRequest, parseSettings, upstreamRequest } from '@rollcall/service-settings';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, request, until } from '@rollcall/testkit';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';
import { type ScriptedService, send, startAll, untilRouted } from './scripted/services.ts';

const PASSWORD = 'pä:ss';
/** Hashes of PASSWORD, from `openssl passwd` and libxcrypt. */
const HASHES = {
  apr1: '$apr1$r0llca11$cLCGebIqfBw1B3uIQEY9i/',
  md5: '$1$r0llca11$YXXAiV0FSZuTpsh9F7EJu0',
  sha256: '$5$r0llca11$G86zLDFrY0u8iwV45iIa7.cCSQiTKcBC4lAaplECbI4',
  sha512:
    '$6$r0llca11$4oo.VhktCjIBTvEqKuILdcePkoULTLb0wZTQtiSSjMskxWBhZzWjIyyqRqtNkleDk1aw8erusmdvzfO7aoBTH0',
  bcrypt: '$2y$10$r0llca11r0llca11r0llcuvlPZLShKu4RxRQEr.gj3YvhevGipYkW',
  yescrypt: '$y$j9T$r0llca11r0llca11$.NrZelyfkoYdU5E/CJvna8FgUlTIHzh3h/DpGQgj47A',
  scrypt: '$7$BU..../....r0llca11$dngN9wdJh/XdXBZH5AE5r5ULLlzq4z/nq0hXtFkB86/',
};
const released = `sha256:salt:${createHash('sha256').update(`salt${PASSWORD}`).digest('hex')}`;
const htpasswd = Object.entries(HASHES).map(([name, hash]) => `${name}:${hash}\r\n`);

const SERVICES = {
  site: { route: 'a.example,*.c.example' },
  admin: {
    route: 'a.example/admin,a.example/x/Staff,x.c.example/admin',
    settings: ['basic_auth_file=/users', `basic-auth=released:${released}`, 'request-header=X-Key: hush'],
    files: { '/users': `\ufeff# staff\r\n${htpasswd.join('')}` },
  },
  pub: {
    route: 'b.example/pub,a.example/admin/logo',
    settings: ['path-prefix=/pub /public', 'host=app.internal'],
  },
  internal: { route: 'b.example', settings: ['allow_from=cluster,192.0.2.0/24'] },
  typo: { route: 'typo.example', settings: ['alow-from=10.0.0.0/8'] },
  api: {
    route: 'api.example,www.api.example',
    settings: [
      'rate-limit=3',
      'redirect-host=bare',
      'redirect-slash=remove',
      `basic-auth=anna:${HASHES.apr1}`,
      'max-body=1KB',
      'response-header=Access-Control-Allow-Origin: https://app.example',
    ],
  },
} as const satisfies Record<string, ScriptedService>;

let cluster: Cluster;
let ha: Balancer;
let nodes: Record<keyof typeof SERVICES, ClusterNode>;

beforeAll(async () => {
  cluster = await Cluster.open('guards', AMPLE_TIME);
  // The tests choose their client address with X-Forwarded-For.
  ha = await cluster.balancer('ha', { env: { ROLLCALL_TRUSTED_PROXIES: '0.0.0.0/0' } });
  nodes = await startAll(cluster, ha, SERVICES);
});
afterAll(() => cluster?.close());

const basic = (user: string, password = PASSWORD) => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
});
const from = (address: string) => ({ 'x-forwarded-for': address });

function urlOf(target: string) {
  const [, host = '', pathname = ''] = /^([^/]*)(.*)$/s.exec(target) ?? [];
  return { protocol: 'http:', host, hostname: host, pathname };
}

describe('`rollcall why` and HAProxy agree', () => {
  /** Compares the two for an anonymous client that `allow-from` admits. @returns the status or the service */
  async function outcome(target: string, services: Parameters<typeof explainRequest>[0]) {
    const explained = explainRequest(services, urlOf(target));
    const response = await send(ha, target, { headers: from('192.0.2.1') });
    const stop = explained?.steps.find(({ text, status }) => status && !/clients (outside|above)/.test(text));
    if (stop) {
      expect(response.status, target).toBe(stop.status);
      if (stop.status === 308) expect(stop.text).toContain(` ${response.headers.location}`);
      return stop.status;
    }
    const { node, url, headers } = response.received;
    const { settings = [] }: ScriptedService = SERVICES[node as keyof typeof SERVICES];
    expect({ node, host: headers['host'], path: url }, target).toEqual({
      node: explained?.service,
      ...upstreamRequest(parseSettings(settings.join('\n')).values, urlOf(target)),
    });
    return node;
  }

  it('on a table of requests', async () => {
    const table: [target: string, expected: number | string][] = [
      ['a.example/admin/users', 401],
      ['a.example//admin/', 400],
      ['a.example/%61dmin/', 400],
      ['a.example/%2561dmin/', 400],
      ['a.example/./admin/', 400],
      ['a.example/x/../admin/', 400],
      ['a.example/x/%2e%2E/admin/', 400],
      ['a.example/x/..;/admin', 400],
      ['a.example/admin%2Findex.html', 400],
      ['a.example/admin\\users', 400],
      ['a.example/admin;jsessionid=1/', 400],
      ['a.example/;a%2Fb/admin', 400],
      ['a.example/admin%00.png', 400],
      ['a.example//other.example/admin', 400],
      ['a.example/ADMIN/users', 400],
      ['a.example/x/staff', 400],
      ['a.example/x/Staff', 401],
      ['a.example/admin/logo/../users', 400],
      ['x.c.example/Admin', 400],
      ['b.example/pub/../admin', 400],
      ['b.example/pub/%2e%2e%2fadmin', 400],
      ['a.example/projects/group%2Fadmin', 'site'],
      ['a.example/proxy//https://other.example/', 'site'],
      ['a.example/y/../z', 'site'],
      ['a.example/administrator', 'site'],
      ['a.example/admin/logo/a.png', 'pub'],
      ['y.c.example/Admin', 'site'],
      ['b.example/pub/a%2Fb//c', 'pub'],
      ['b.example/pub', 'pub'],
      ['b.example/PUB', 'internal'],
      ['typo.example/', 403],
      ['www.api.example/a/', 308],
      ['api.example/a//', 308],
      ['api.example/a', 401],
    ];
    const { services } = await balancerStatus(ha);
    const actual = [];
    for (const [target] of table) actual.push([target, await outcome(target, services)]);
    expect(actual).toEqual(table);
  });

  it('on generated paths, none of which gets past the guard as a URL parser reads it', async () => {
    const { services } = await balancerStatus(ha);
    const pieces = [
      'admin',
      'ADMIN',
      '%61dmin',
      'logo',
      'x',
      'staff',
      'pub',
      '',
      '.',
      '..',
      '%2e%2e',
      ';a',
      '%20',
      '%C3%A4',
    ];
    const part = fc.tuple(fc.constantFrom(...pieces), fc.constantFrom('/', '/', '/', '%2F', '\\', ''));
    const target = fc.tuple(
      fc.constantFrom('a.example', 'b.example', 'x.c.example'),
      fc.array(part, { maxLength: 4 }),
    );
    const outcomes = new Set<unknown>();
    for (const [host, parts] of fc.sample(target, { numRuns: 400 })) {
      const path = `/${parts.flat().join('')}`;
      const result = await outcome(`${host}${path}`, services);
      outcomes.add(result);
      if (host !== 'a.example' || result !== 'site' || !URL.canParse(path, 'http://a')) continue;
      expect(decodeURIComponent(new URL(path, 'http://a').pathname), path).not.toMatch(/^\/+admin(\/|$)/i);
    }
    expect([...outcomes]).toEqual(expect.arrayContaining([400, 401, 'site', 'pub', 'internal']));
  });
});

it.each([
  ['GET /admin HTTP/1.1', 'b.example/pub'],
  ['GET admin/ HTTP/1.1', 'a.example'],
])('"%s" with the host %s is rejected', async (line, host) => {
  const connection = await KeptConnection.open(ha.url);
  connection.write(`${line}\r\nHost: ${host}\r\n\r\n`);
  expect(await connection.read(/\r\n/)).toMatch(/^HTTP\/1\.1 400 /);
  connection.end();
});

describe('basic-auth', () => {
  const status = async (headers: Record<string, string>) =>
    (await send(ha, 'a.example/admin', { headers })).status;

  it.each([...Object.entries(HASHES), ['released', released]])(
    'accepts the password of a %s hash, and not the hash itself',
    async (user, hash) => {
      expect(await status(basic(user))).toBe(200);
      expect(await status(basic(user, hash))).toBe(401);
      expect(await status(basic(user, ''))).toBe(401);
      expect(await status(basic(`${user}2`))).toBe(401);
    },
  );

  it('serves known logins and other services while no password can be hashed', async () => {
    // Each of HAProxy's threads has its own cache.
    await Promise.all(Array.from({ length: 100 }, () => status(basic('bcrypt'))));
    await ha.signalService('handler', 'p');
    const guess = status(basic('bcrypt', 'a guess'));
    try {
      expect(await status(basic('bcrypt'))).toBe(200);
      expect((await send(ha, 'a.example/')).status).toBe(200);
    } finally {
      await ha.signalService('handler', 'c');
    }
    expect(await guess).toBe(401);
  });

  const preflight = { origin: 'https://app.example', 'access-control-request-method': 'PUT' };

  it('passes a bare CORS preflight to the app, and returns only its CORS headers', async () => {
    const response = await send(ha, 'a.example/admin/x?delete=1', {
      method: 'OPTIONS',
      headers: { ...preflight, 'x-http-method-override': 'DELETE' },
    });
    expect(response).toMatchObject({ status: 204, text: '' });
    expect(response.headers['x-node']).toBeUndefined();
    expect(response.headers['access-control-allow-origin']).toMatch(/^\/admin\/x .*origin/);
    expect(response.headers['access-control-allow-origin']).not.toMatch(/override|x-key/);
    expect((await send(ha, 'a.example/admin', { method: 'OPTIONS' })).status).toBe(401);
    const withBody = { method: 'OPTIONS', headers: { ...preflight, 'content-length': '1' }, body: 'x' };
    expect((await send(ha, 'a.example/admin', withBody)).status).toBe(401);
  });

  it.each(['/admin/x', '/admin/x?a=1'])('passes the preflight for %s on over HTTP/2 too', async (path) => {
    const session = connect(ha.url);
    const stream = session.request(
      { ':method': 'OPTIONS', ':authority': 'a.example', ':path': path, ...preflight },
      { endStream: true },
    );
    const [headers] = await once(stream, 'response');
    session.destroy();
    expect(headers['access-control-allow-origin']).toMatch(/^\/admin\/x /);
  });

  it("adds response-header to the balancer's own responses, including a preflight's", async () => {
    const client = from('198.51.100.1');
    const responses = [
      await send(ha, 'api.example/a', { method: 'OPTIONS', headers: { ...preflight, ...client } }),
      await send(ha, 'api.example/a', { headers: client }),
      await send(ha, 'api.example/a', {
        method: 'PUT',
        headers: { ...basic('anna'), ...client },
        body: 'x'.repeat(1001),
      }),
      await send(ha, 'api.example/a', {
        method: 'PUT',
        headers: { ...basic('anna'), ...client },
        body: 'x'.repeat(1000),
      }),
    ];
    expect(responses.map(({ status, headers }) => [status, headers['access-control-allow-origin']])).toEqual(
      [204, 401, 413, 200].map((status) => [status, 'https://app.example']),
    );
  });
});

it('a misspelt guard closes the service, and the status says why', async () => {
  expect((await balancerStatus(ha)).services.find(({ service }) => service === 'typo')).toMatchObject({
    isClosed: true,
    refusedSettings: [{ setting: 'alow-from', reason: expect.stringContaining('allow-from') }],
  });
});

it('a rate limit counts an IPv6 /64 as one client', async () => {
  let host = 0;
  const status = async (address: string) =>
    (await send(ha, 'api.example/', { headers: from(address) })).status;
  await until('the limit', async () => {
    const batch = Array.from({ length: 20 }, () => status(`2001:db8:0:1::${(host++).toString(16)}`));
    return (await Promise.all(batch)).includes(429);
  });
  expect([await status('2001:db8:0:2::1'), await status('198.51.100.2')]).toEqual([401, 401]);
});

describe('a container on the network', () => {
  const run = async (node: ClusterNode | undefined, code: string) => {
    const argv = ['node', '-e', code];
    if (node) return (await node.container.exec(argv)).stdout.trim();
    const outsider = await cluster.stage.run({
      image: 'rollcall/webapp',
      network: cluster.network,
      cmd: argv,
    });
    await outsider.waitForExit();
    return (await outsider.output()).stdout.trim();
  };

  it('passes allow-from=cluster only if it is a member', async () => {
    const code = `require('http').get('${ha.urlInside}', { headers: { host: 'b.example' }, agent: false },
      (response) => console.log(response.resume().statusCode))`;
    const [member, outsider, client] = await Promise.all([
      run(nodes.site, code),
      run(undefined, code),
      send(ha, 'b.example/'),
    ]);
    expect([member, outsider, client.status]).toEqual(['200', '403', 403]);
  });

  it("gets a node's secrets from port 7846 only if it is a balancer", async () => {
    const code = `const socket = require('net').connect(7846, '${nodes.admin.container.address}');
      socket.write('details\\n');
      socket.on('data', (chunk) => { process.stdout.write(chunk); if (String(chunk).endsWith('}\\n')) socket.destroy(); })`;
    const [balancer, ...others] = await Promise.all([
      run(ha, code),
      run(nodes.site, code),
      run(undefined, code),
    ]);
    expect(balancer).toContain('hush');
    for (const text of others) {
      expect(text).toContain('a.example/admin');
      expect(text).not.toMatch(/hush|apr1|sha256/);
    }
  });

  it('sees no secret on the stats port', async () => {
    const state = (await request(`http://127.0.0.1:${ha.container.port(1936)}/rollcall/state`)).text();
    expect(state).toContain('request-header=X-Key: (hidden)');
    expect(state).not.toMatch(/hush|\$apr1|sha256:/);
  });
});

it('a custom template that was copied from the last release still applies every guard', async () => {
  const template = readFileSync(new URL('templates/second.cfg.hbs', import.meta.url), 'utf8');
  const custom = await cluster.balancer('custom', { files: { '/etc/rollcall/haproxy.cfg.hbs': template } });
  await untilRouted(custom, Object.keys(SERVICES));
  const responses = await Promise.all([
    send(custom, 'a.example/admin', { headers: basic('bcrypt') }),
    send(custom, 'a.example/admin'),
    send(custom, 'a.example//admin'),
    send(custom, 'typo.example/'),
    send(custom, 'b.example/pub'),
  ]);
  expect(responses.map(({ status }) => status)).toEqual([200, 401, 400, 403, 200]);
  // It lacks the backend that counts a body of unknown length.
  const upload = await KeptConnection.open(custom.url);
  const { authorization } = basic('anna');
  upload.write(
    `PUT /a HTTP/1.1\r\nHost: api.example\r\nAuthorization: ${authorization}\r\nTransfer-Encoding: chunked\r\n\r\n`,
  );
  expect(await upload.read(/\r\n/)).toMatch(/^HTTP\/1\.1 411 /);
  upload.end();
});
