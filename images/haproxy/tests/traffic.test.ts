import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, type OutgoingHttpHeaders } from 'node:http2';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';
import { script, send, startAll, untilRouted } from './scripted/services.ts';

const GIT_IMAGE = `FROM rollcall/webapp
USER 0:0
RUN apt-get update && apt-get install --yes --no-install-recommends git
RUN git init --bare /srv/repo.git && git -C /srv/repo.git config http.receivepack true && chown -R 7373 /srv
USER 7373:7373
`;
/** A CGI gateway for `git http-backend`. */
const GIT_SERVER = `require('node:http').createServer((request, response) => {
  const [PATH_INFO, QUERY_STRING = ''] = request.url.split('?');
  const env = { PATH_INFO, QUERY_STRING, REQUEST_METHOD: request.method, CONTENT_TYPE: request.headers['content-type'] ?? '',
    GIT_PROJECT_ROOT: '/srv', GIT_HTTP_EXPORT_ALL: '1' };
  const git = require('node:child_process').execFile('/usr/bin/git', ['http-backend'], { env, encoding: 'latin1' }, (_, text) => {
    response.setHeader('content-type', /Content-Type: (.*)/.exec(text)?.[1] ?? 'text/plain');
    response.end(text.slice(text.indexOf('\\r\\n\\r\\n') + 4), 'latin1');
  });
  request.on('error', () => git.kill()).pipe(git.stdin.on('error', () => {}));
}).listen(3000);`;

/** Holds requests for /held after their cookie has picked a server, and before they connect to it. */
const HOLD_FILTER = `local Hold = { id = 'hold', flags = filter.FLT_CFG_FL_HTX }
Hold.__index = Hold
function Hold.new() return setmetatable({}, Hold) end
function Hold:http_headers(txn, message)
  return not message:is_resp() and txn.sf:path() == '/held' and filter.WAIT or filter.CONTINUE
end
core.register_filter('hold', Hold, function(definition) return definition end)
`;

let cluster: Cluster;
let ha: Balancer;
let plain: ClusterNode;

beforeAll(async () => {
  cluster = await Cluster.open('traffic', AMPLE_TIME);
  ha = await cluster.balancer('ha', { env: { ROLLCALL_ACCESS_LOG: 'queries' } });
  const git = cluster.stage.image('git', GIT_IMAGE).then((image) =>
    cluster.web('git', {
      image,
      files: { '/app/server.cjs': GIT_SERVER },
      env: {
        ROLLCALL_COMMAND: 'node /app/server.cjs',
        ROLLCALL_CHECK: 'tcp',
        ROLLCALL_SERVICE: 'git',
        ROLLCALL_ROUTE: '/repo.git',
        ROLLCALL_SET: 'max-body=3MB\ntimeout=5m',
      },
    }),
  );
  const nodes = await startAll(cluster, ha, {
    plain: { route: 'plain.example' },
    limited: {
      route: 'limited.example',
      settings: ['max-body=500KB', 'timeout=5m', 'idle-timeout=8s', 'compression=on'],
    },
    hasty: { route: 'hasty.example', settings: ['timeout=2500ms', 'path-prefix=/api', 'restore-prefix=off'] },
    api: { route: 'api.example/api', settings: ['path-prefix=/api', 'host=app.internal', 'timeout=5m'] },
  });
  plain = nodes.plain;
  await git;
  await untilRouted(ha, ['git']);
});
afterAll(() => cluster?.close());

/** Sends a request over HTTP/2, without a Content-Length. @returns the status */
async function sendHttp2(headers: OutgoingHttpHeaders, body?: Buffer): Promise<number> {
  // The stream gets the session's error too.
  const session = connect(ha.url).on('error', () => undefined);
  try {
    const stream = session.request(headers, { endStream: body === undefined });
    stream.on('error', () => undefined);
    if (body) stream.end(body);
    const [response] = await once(stream, 'response');
    stream.resume();
    if (response[':status'] === 200) await once(stream, 'end');
    return response[':status'];
  } finally {
    session.destroy();
  }
}

/** For services with a short timeout, which an app that stalls exceeds before its response starts. */
const sendUntilInTime = (target: string, headers: Record<string, string>) =>
  until('a response in time', () => send(ha, target, { headers }), {
    accept: ({ status }) => status !== 504,
  });

async function useTemplate(template: string): Promise<void> {
  const { reloads } = await balancerStatus(ha);
  await ha.writeTemplate(template);
  await until('the reload', async () => (await balancerStatus(ha)).reloads.count > reloads.count);
}

describe('max-body', () => {
  const chunked = (path: string, bytes: number) =>
    send(ha, `limited.example${path}`, {
      method: 'PATCH',
      headers: { 'transfer-encoding': 'chunked' },
      body: Buffer.alloc(bytes),
    });

  it('passes a body of unknown length up to the limit, and aborts it beyond', async () => {
    expect((await chunked('/fits', 500_000)).received.bytes).toBe(500_000);
    expect((await chunked('/exceeds', 500_001)).status).toBe(413);
    const upload = await until('the aborted upload', async () => {
      const uploads: { url: string; bytes: number }[] = JSON.parse(
        (await send(ha, 'limited.example/uploads')).text,
      );
      return uploads.find(({ url }) => url === '/exceeds');
    });
    expect(upload).toMatchObject({ isComplete: false });
    expect(upload.bytes).toBeLessThanOrEqual(500_000);
  });

  it('does the same over HTTP/2, whatever the method', async () => {
    const request = (method: string) => ({
      ':authority': 'limited.example',
      ':method': method,
      ':path': '/',
    });
    expect(await sendHttp2(request('PROPFIND'))).toBe(200);
    expect(await sendHttp2(request('POST'), Buffer.alloc(400_000))).toBe(200);
    expect(await sendHttp2(request('POST'), Buffer.alloc(600_000))).toBe(413);
    expect(await sendHttp2(request('DELETE'), Buffer.alloc(600_000))).toBe(413);
  });

  it('allows a git push within the limit, and rejects a larger one', async () => {
    const cwd = await cluster.stage.directory();
    const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com'];
    const git = (...args: string[]) => promisify(execFile)('git', [...identity, ...args], { cwd });
    const push = async (bytes: number) => {
      await writeFile(join(cwd, 'data'), randomBytes(bytes));
      await git('add', 'data');
      await git('commit', '--message', 'Change the data');
      return await git('push', `${ha.url}/repo.git`, 'HEAD:refs/heads/main');
    };
    await git('init');
    expect((await push(2_000_000)).stderr).toContain('[new branch]');
    const pushed = (await git('rev-parse', 'HEAD')).stdout.trim();
    await expect(push(3_050_000)).rejects.toThrow('RPC failed');
    expect((await git('ls-remote', `${ha.url}/repo.git`)).stdout).toContain(pushed);
  });
});

it('URLs and headers can have 32 KiB; beyond that the response is 431', async () => {
  const cookie = (bytes: number) => ({ cookie: `a=${'x'.repeat(bytes)}` });
  expect((await send(ha, 'plain.example/', { headers: cookie(32_000) })).status).toBe(200);
  expect((await send(ha, `plain.example/?${'x'.repeat(32_000)}`)).status).toBe(200);
  expect(await sendHttp2({ ':authority': 'plain.example', ...cookie(32_000) })).toBe(200);
  expect((await send(ha, 'plain.example/', { headers: cookie(33_000) })).status).toBe(431);
  expect((await send(ha, `plain.example/?${'x'.repeat(47_000)}`)).status).toBe(431);
  expect(await sendHttp2({ ':authority': 'plain.example', ...cookie(33_000) })).toBe(431);
  const response = await send(ha, 'plain.example/', {
    headers: script({ cookieBytes: Array(8).fill(3_900) }),
  });
  expect(response.headers['set-cookie']?.filter((each) => each.length > 3_900)).toHaveLength(8);
});

describe('path-prefix', () => {
  it.each([
    ['/login?next=/', '/api/login?next=/'],
    ['/', '/api/'],
    ['http://app.internal/login', 'http://api.example/api/login'],
    ['http://api.example/login', 'http://api.example/api/login'],
    ['/api/login', '/api/login'],
    ['login', 'login'],
    ['//other.example/login', '//other.example/login'],
    ['https://other.example/login', 'https://other.example/login'],
  ])('turns the Location %s into %s', async (location, expected) => {
    const headers = script({ status: 302, headers: [['location', location]] });
    expect((await send(ha, 'api.example/api/x', { headers })).headers.location).toBe(expected);
  });

  it('adds the prefix to cookie paths, unless restore-prefix is off', async () => {
    const cookies = ['a=1; Path=/; HttpOnly', 'b=2; path=/admin', 'c=3', '__Host-d=4; Path=/; Secure'];
    const headers = script({ headers: cookies.map((cookie) => ['set-cookie', cookie]) });
    const received = async (host: string) =>
      (await sendUntilInTime(`${host}/api/x`, headers)).headers['set-cookie'];
    expect(await received('api.example')).toEqual([
      'a=1; Path=/api; HttpOnly',
      'b=2; path=/api/admin',
      ...cookies.slice(2),
      expect.stringMatching(/^ROLLCALL_api=api; path=\/;/),
    ]);
    expect((await received('hasty.example'))?.slice(0, 4)).toEqual(cookies);
  });
});

describe('the access log', () => {
  const logged = (matches: (line: Record<string, unknown>) => boolean) =>
    until('the request in the log', async () => {
      const lines = (await ha.container.logs()).split('\n').filter((line) => line.startsWith('{"time"'));
      return lines.map((line) => JSON.parse(line)).find(matches);
    });

  it('has whole headers, and only the path of an HTTP/2 request', async () => {
    const agent = 'Mozilla/5.0 (KHTML, like Gecko) Chrome/140';
    await sendHttp2({
      ':authority': 'plain.example',
      ':path': '/h2?a=1',
      'user-agent': agent,
      'x-request-id': 'a,b',
    });
    expect(await logged((line) => line['request_id'] === 'a,b')).toMatchObject({
      path: '/h2',
      query: 'a=1',
      protocol: 'HTTP/2.0',
      host: 'plain.example',
      user_agent: agent,
    });
  });

  it.each([1_100, 30_000])('has the protocol of a request with a path of %d characters', async (length) => {
    await send(ha, `plain.example/${'x'.repeat(length)}`, { headers: { 'x-request-id': `long${length}` } });
    const line = await logged((each) => each['request_id'] === `long${length}`);
    expect(line).toMatchObject({ protocol: 'HTTP/1.1', status: 200 });
    expect(line.path.length).toBeGreaterThan(1_100);
  });

  it('has the time of a malformed request, and the node behind the second hop', async () => {
    const connection = await KeptConnection.open(ha.url);
    connection.write('not HTTP\r\n\r\n');
    await connection.untilClosed();
    expect(Date.parse((await logged((line) => line['status'] === 400)).time)).toBeGreaterThan(0);
    expect(await logged((line) => line['path'] === '/fits')).toMatchObject({
      service: 'limited',
      node: 'limited',
    });
  });
});

it('timeout limits the wait for a response, and idle-timeout the silence within one', async () => {
  // Shortens the five minutes that apply until a response starts.
  await useTemplate(
    builtInTemplate.text
      .replace('timeout client 5m', 'timeout client 4s')
      .replace('timeout server 5m', 'timeout server 4s'),
  );
  const [late, pausing, quiet, idle] = await Promise.all([
    send(ha, 'hasty.example/', { headers: script({ delayMs: 60_000 }) }),
    sendUntilInTime('hasty.example/', script({ silenceMs: 6_000 })),
    sendUntilInTime('plain.example/', script({ silenceMs: 6_000 })),
    send(ha, 'limited.example/', { headers: script({ silenceMs: 60_000 }) }),
  ]);
  expect([late, pausing, quiet, idle].map(({ status, isComplete }) => [status, isComplete])).toEqual([
    [504, true],
    [200, true],
    [200, true],
    [200, false],
  ]);
});

it('a server is not deleted while a stream without a connection still points to it', async () => {
  const template = builtInTemplate.text
    .replace('  tune.bufsize', '  lua-load-per-thread /hold.lua\n$&')
    .replace('balance roundrobin', '$&\n  filter lua.hold');
  await ha.container.writeFiles({ '/hold.lua': HOLD_FILTER });
  await useTemplate(template);
  const client = await KeptConnection.open(ha.url);
  client.write('GET /held HTTP/1.1\r\nHost: plain.example\r\nCookie: ROLLCALL_plain=plain\r\n\r\n');
  const stream = await until(
    'the stream',
    async () => /^(0x\w+):.* srv=plain /m.exec(await ha.runtime('show sess'))?.[1],
  );
  await plain.container.stop();
  await until('the node to be gone', async () => !(await ha.registered()).includes('plain'));
  const hasServer = async () => (await ha.stats()).some(({ server }) => server === 'plain');
  expect(await hasServer()).toBe(true);
  await ha.runtime(`shutdown session ${stream}`);
  await until('the server to be deleted', async () => !(await hasServer()));
});
