import { getEventListeners } from 'node:events';
import { createServer as createHttpServer, type IncomingHttpHeaders, type RequestListener } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { isMachineBusy } from '@rollcall/handler';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { formatBootCheck, parseBootCheck } from './boot-check.ts';
import { checkApp, checkBoot, checkNode } from './check.ts';

vi.mock('@rollcall/handler', async (original) => ({
  ...(await original()),
  isMachineBusy: vi.fn(() => false),
}));

const servers: Server[] = [];
const never = new AbortController().signal;
/** The port of tcpmux, which is never in use. */
const UNUSED_PORT = 1;
const home = { by: 'http', path: '/' } as const;

async function listening(server: Server, host = '127.0.0.1'): Promise<number> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  return (server.address() as AddressInfo).port;
}

const app = (listener: RequestListener, host?: string) => listening(createHttpServer(listener), host);

async function closeAll(): Promise<void> {
  await Promise.all(servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
}

// A stalled process would exceed the timeout of a check.
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(async () => {
  vi.useRealTimers();
  vi.mocked(isMachineBusy).mockReturnValue(false);
  await closeAll();
});

describe('an HTTP check', () => {
  it.each([200, 204, 302, 399])('passes with %i', async (status) => {
    const port = await app((_, response) => response.writeHead(status).end());
    expect(await checkApp(home, port, never)).toEqual({ passed: true });
  });

  it.each([404, 500, 503])('fails on status %i, and reports it', async (status) => {
    const port = await app((_, response) => response.writeHead(status).end());
    expect(await checkApp({ by: 'http', path: '/up?deep=1' }, port, never)).toEqual({
      passed: false,
      problem: `GET /up?deep=1 responded with ${status} on port ${port}`,
      refused: false,
    });
  });

  it('requests its path, over a connection that it does not keep', async () => {
    const seen: string[] = [];
    const port = await app((request, response) => {
      seen.push(`${request.method} ${request.url} ${request.headers.connection}`);
      response.end();
    });
    await checkApp({ by: 'http', path: '/health' }, port, never);
    expect(seen).toEqual(['GET /health close']);
  });

  it.each([
    [2_000, 'usual', false],
    [5_000, 'busy', true],
  ])('fails when an app does not respond within %d ms on a %s machine', async (ms, _, isBusy) => {
    vi.mocked(isMachineBusy).mockReturnValue(isBusy);
    const port = await app(() => undefined);
    const result = vi.fn();
    const checked = checkApp(home, port, never).then(result);
    vi.advanceTimersByTime(ms - 1);
    await new Promise(setImmediate);
    expect(result).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    await checked;
    const problem = `GET /: no response within ${ms} ms`;
    expect(result).toHaveBeenCalledWith({ passed: false, problem, refused: false });
  });

  it('fails when the app closes the connection', async () => {
    const port = await app((request) => request.socket.destroy());
    expect(await checkApp(home, port, never)).toMatchObject({ passed: false, refused: false });
  });

  it('reports that nothing listens on the port', async () => {
    expect(await checkApp(home, UNUSED_PORT, never)).toMatchObject({ passed: false, refused: true });
  });

  it('returns at once when its signal aborts', async () => {
    const port = await app(() => undefined);
    expect(await checkApp(home, port, AbortSignal.abort())).toMatchObject({ passed: false });
  });
});

it.each(['http', 'h2c'] as const)('an %s check identifies itself', async (protocol) => {
  const agents: unknown[] = [];
  const respond = ({ headers }: { headers: IncomingHttpHeaders }, response: { end(): unknown }) => {
    agents.push(headers['user-agent']);
    response.end();
  };
  const port = await listening(protocol === 'h2c' ? createHttp2Server(respond) : createHttpServer(respond));
  await checkApp({ ...home, protocol }, port, never);
  expect(agents).toEqual(['rollcall-check']);
});

describe.each(['http', 'h2c'] as const)('an %s check that is redirected to HTTPS', (protocol) => {
  /** An app that responds with `status` to what a proxy received over HTTPS, and redirects the rest. */
  function forcingHttps(status: number, location = 'https://shop.test/'): Promise<number> {
    const respond = (
      { headers }: { headers: IncomingHttpHeaders },
      response: { writeHead(status: number, headers: { location: string }): unknown; end(): unknown },
    ) => {
      response.writeHead(headers['x-forwarded-proto'] === 'https' ? status : 301, { location });
      response.end();
    };
    return listening(protocol === 'h2c' ? createHttp2Server(respond) : createHttpServer(respond));
  }
  const check = { ...home, protocol };

  it.each([500, 503])('fails with %i behind the redirect', async (status) => {
    const port = await forcingHttps(status);
    expect(await checkApp(check, port, never)).toEqual({
      passed: false,
      problem: `GET / responded with ${status} on port ${port} after its redirect to HTTPS`,
      refused: false,
    });
  });

  it.each([200, 301, 400, 401, 404])('passes with %i behind the redirect', async (status) => {
    expect(await checkApp(check, await forcingHttps(status), never)).toEqual({ passed: true });
  });

  it.each([
    [200, 200, true],
    [200, 404, false],
    [301, 200, true],
    [301, 500, false],
  ])('that requires %i and gets %i behind the redirect passes: %s', async (wanted, status, passed) => {
    const exact = { ...check, status: { least: wanted, most: wanted } };
    expect(await checkApp(exact, await forcingHttps(status), never)).toMatchObject({ passed });
  });

  it('sends no forwarded headers after any other redirect', async () => {
    expect(await checkApp(check, await forcingHttps(500, '/login'), never)).toEqual({ passed: true });
  });
});

describe('a TCP check', () => {
  it('leaves no listener on its signal', async () => {
    const { signal } = new AbortController();
    const port = await listening(createServer((socket) => socket.resume()));
    for (const each of [port, UNUSED_PORT]) await checkApp({ by: 'tcp' }, each, signal);
    await vi.waitFor(() => expect(getEventListeners(signal, 'abort')).toEqual([]), 60_000);
  });

  it('passes when a connection is accepted', async () => {
    const port = await listening(createServer((socket) => socket.resume()));
    expect(await checkApp({ by: 'tcp' }, port, never)).toEqual({ passed: true });
  });

  it('reports that nothing listens on the port', async () => {
    expect(await checkApp({ by: 'tcp' }, UNUSED_PORT, never)).toMatchObject({
      passed: false,
      refused: true,
    });
  });
});

describe('the check of a node', () => {
  // Another address of this machine stands in for the node's address.
  const address = '127.0.0.2';
  const respond: RequestListener = (_, response) => response.end();
  const starting = { check: home, address, isReady: false };

  it('fails while the app listens on localhost only, with that reason', async () => {
    const port = await app(respond);
    expect(await checkNode({ ...starting, port }, never)).toMatchObject({
      passed: false,
      problem: expect.stringContaining('listens on localhost only'),
    });
    expect(await checkNode({ ...starting, port, address: undefined }, never)).toEqual({ passed: true });
  });

  it.each(['0.0.0.0', address])('passes when the app listens on %s, with localhost as Host', async (host) => {
    const hosts: (string | undefined)[] = [];
    const port = await app(({ headers }, response) => {
      hosts.push(headers.host);
      response.end();
    }, host);
    expect(await checkNode({ ...starting, port }, never)).toEqual({ passed: true });
    expect(hosts).toEqual([`127.0.0.1:${port}`]);
  });

  it('fails when the app responds with an error, without a second check elsewhere', async () => {
    const port = await app((_, response) => response.writeHead(500).end(), '0.0.0.0');
    expect(await checkNode({ ...starting, port }, never)).toMatchObject({
      problem: `GET / responded with 500 on port ${port}`,
    });
  });
});

it.each([
  [502, 60_000, false],
  [503, 60_000, false],
  [503, -1, true],
  [500, 60_000, true],
  [404, 60_000, true],
])('a boot check that gets %i, %i ms before it expires, passes: %s', async (status, ms, passed) => {
  const port = await app(({ headers, url }, response) =>
    response.writeHead(`${headers.host}${url}` === 'shop.test/a' ? status : 200).end(),
  );
  const boot = parseBootCheck(formatBootCheck({ until: Date.now() + ms, host: 'shop.test', path: '/a' }));
  expect(
    await checkBoot(boot, { check: { by: 'tcp' }, port, address: undefined, isReady: false }, never),
  ).toMatchObject({ passed });
});
