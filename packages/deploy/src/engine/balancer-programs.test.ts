import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo, Server } from 'node:net';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { connectProgram, requestProgram, stateProgram } from './balancer-programs.ts';
import { nodeArguments } from './exec-program.ts';

const run = (...args: Parameters<typeof nodeArguments>) =>
  promisify(execFile)(process.execPath, nodeArguments(...args));

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

const REDIRECT = { status: 302, location: 'shop/cart' };

test.each([
  [
    'http',
    REDIRECT,
    createServer(({ headers, url }, response) =>
      response.writeHead(302, { location: `${headers.host}${url}` }).end(),
    ),
  ],
  [
    'h2c',
    REDIRECT,
    createHttp2Server(({ authority, url }, response) =>
      response.writeHead(302, { location: authority + url }).end(),
    ),
  ],
  [
    'http',
    { error: 'truncated' },
    createServer((_, response) => response.write('half', () => response.socket?.end())),
  ],
])('a request over %s reports %j', async (protocol, expected, server) => {
  const target = { protocol, address: '127.0.0.1', port: await portOf(server) };
  const request = { ...target, path: '/cart', headers: { host: 'shop' }, timeoutMs: 60_000, bodyMs: 60_000 };
  expect(JSON.parse((await run(requestProgram, JSON.stringify(request))).stdout)).toEqual(expected);
});

test('a connection succeeds only while a server listens', async () => {
  const server = createServer();
  const port = String(await portOf(server));
  await expect(run(connectProgram, '127.0.0.1', port)).resolves.toMatchObject({ stderr: '' });
  await once(server.close(), 'close');
  await expect(run(connectProgram, '127.0.0.1', port)).rejects.toMatchObject({ code: 1, stderr: '' });
});

test('without a handler, the state is an empty line, and its loop exits with its input', async () => {
  expect((await run(stateProgram, '/state')).stdout).toBe('\n');
  const loop = run(stateProgram, '/state', 'loop');
  loop.child.stdout?.once('data', () => loop.child.stdin?.end());
  loop.child.stdin?.write('\n');
  expect((await loop).stdout).toBe('=\n');
});

test("a loop's requests run concurrently, and their results keep their order", async () => {
  const waiting: (() => void)[] = [];
  const server = createServer(({ url = '' }, response) => {
    if (waiting.unshift(() => response.writeHead(Number(url.slice(1))).end()) === 2)
      for (const respond of waiting) respond();
  });
  const target = { address: '127.0.0.1', port: await portOf(server), timeoutMs: 60_000, bodyMs: 60_000 };
  const loop = run(requestProgram);
  loop.child.stdout?.on('data', (text) => text.includes('404') && loop.child.stdin?.end());
  for (const path of ['/200', '/not valid', '/404'])
    loop.child.stdin?.write(`${JSON.stringify({ ...target, path })}\n`);
  expect((await loop).stdout).toBe('={"status":200}\n=\n={"status":404}\n');
});
