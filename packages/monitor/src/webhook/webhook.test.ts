import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Message } from './message.ts';
import { ping, post, type WebhookFormat } from './webhook.ts';

const message: Message = { id: '1', app: 'shop', time: '', status: 'firing', kind: 'down', text: 'Grüße' };
const postTo = (url: string, format: WebhookFormat = 'json') => post({ url, format }, message);

async function serve(respond: (response: ServerResponse, path?: string) => void = (each) => each.end()) {
  const requests: (Pick<IncomingMessage, 'method' | 'url' | 'headers'> & { body: string })[] = [];
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    requests.push({ method, url, headers, body: await text(request).catch(String) });
    respond(response, url);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { server, requests, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret` };
}

test.each([
  ['ann:p%40ss', 'ann:p@ss'],
  ['ann:100%', 'ann:100%'],
  ['ann:grün', 'ann:grün'],
  [':tk_token', ':tk_token'],
])('the credentials %s become basic authentication', async (written, sent) => {
  const { url, requests } = await serve();
  expect(await postTo(url.replace('//', `//${written}@`))).toEqual({ outcome: 'delivered' });
  expect(requests[0]?.headers.authorization).toBe(`Basic ${Buffer.from(sent).toString('base64')}`);
});

test("the URL's own parameters win, and keep their encoding", async () => {
  const { url, requests } = await serve();
  await postTo(`${url}?priority=5&sig=a%20b~`, 'ntfy');
  expect(requests).toMatchObject([
    {
      url: '/secret?priority=5&sig=a%20b~&title=%F0%9F%94%B4+shop%3A+problem',
      headers: { 'content-length': '7' },
      body: 'Grüße',
    },
  ]);
});

test('a heartbeat is a GET, and does not wait for the body', async () => {
  const { url, requests } = await serve((response) => response.write('endless'));
  expect(await ping({ url })).toEqual({ outcome: 'delivered' });
  expect(requests).toMatchObject([{ method: 'GET', url: '/secret' }]);
});

test.each([
  [204, 'delivered'],
  [302, 'permanent'],
  [307, 'permanent'],
  [401, 'permanent'],
  [404, 'permanent'],
  [408, 'temporary'],
  [429, 'temporary'],
  [503, 'temporary'],
])('status %i is %s, and the result does not quote the response', async (status, outcome) => {
  const { url } = await serve((response, path) =>
    response.writeHead(status, path, { location: path }).end(path),
  );
  const delivery = await postTo(url);
  expect(delivery.outcome).toBe(outcome);
  expect(JSON.stringify(delivery)).not.toContain('secret');
});

test.each([
  ['1.5', 1_500],
  ['Fri, 01 Jan 2100 00:00:00 GMT', 3_600_000],
  ['Thu, 01 Jan 2015 00:00:00 GMT', undefined],
  ['-1', undefined],
  ['soon', undefined],
])('Retry-After: %s means %s ms', async (header, retryAfterMs) => {
  const { url } = await serve((response) => response.writeHead(429, { 'retry-after': header }).end());
  const reason = 'it responded with 429 Too Many Requests';
  expect(await postTo(url)).toEqual({ outcome: 'temporary', reason, retryAfterMs });
});

test('a redirect is followed only within the origin', async () => {
  const own = await serve((response, path) =>
    response.writeHead(path === '/secret' ? 307 : 200, { location: '/secret/' }).end(),
  );
  const other = await serve((response) => response.writeHead(308, { location: own.url }).end());
  expect(await postTo(other.url)).toMatchObject({ outcome: 'permanent' });
  expect(await postTo(own.url, 'slack')).toEqual({ outcome: 'delivered' });
  expect(own.requests).toEqual([own.requests[0], { ...own.requests[0], url: '/secret/' }]);
});

test('a stopped server is a temporary failure that does not name it', async () => {
  const { url, server } = await serve();
  await once(server.close(), 'close');
  expect(await postTo(url)).toEqual({ outcome: 'temporary', reason: 'the connection failed (ECONNREFUSED)' });
});

test('a server that never responds times out', async () => {
  const { url } = await serve(() => vi.runOnlyPendingTimers());
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  expect(await postTo(url)).toEqual({ outcome: 'temporary', reason: 'it did not respond within 10 s' });
});

test('a private CA is trusted only if it is configured', async () => {
  const command =
    'req -x509 -nodes -newkey ed25519 -keyout - -subj /CN=x -addext subjectAltName=IP:127.0.0.1';
  const key = execFileSync('openssl', command.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const ca = key.slice(key.indexOf('-----BEGIN CERTIFICATE'));
  const server = createHttpsServer({ key, cert: ca }, (_, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  expect(await post({ url, ca, format: 'json' }, message)).toEqual({ outcome: 'delivered' });
  expect(await ping({ url, ca })).toEqual({ outcome: 'delivered' });
  const untrusted = { outcome: 'temporary', reason: expect.stringContaining('x-rollcall.notify.ca') };
  expect([await postTo(url), await ping({ url, ca: ca.slice(0, 99) })]).toEqual([untrusted, untrusted]);
});
