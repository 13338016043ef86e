import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { expect, test } from 'vitest';
import { isReachable } from './reachable.ts';

const hasIPv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

const hosts: [string, string][] = [['127.0.0.1', '127.0.0.1']];
if (hasIPv6) hosts.push(['::1', '[::1]']);

test.each(hosts)('a port that listens on %s is reached, one that does not is not', async (host, written) => {
  const server = createServer((socket) => socket.on('error', () => {}));
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  const { port } = server.address() as { port: number };
  expect(await isReachable(`${written}:${port}`)).toBe(true);
  expect(await isReachable(`${written}:1`)).toBe(false);
  await new Promise((resolve) => server.close(resolve));
});

test('a port is reached although this process stalls for longer than the timeout', async () => {
  const server = createServer((socket) => socket.on('error', () => {}));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  const reached = isReachable(`127.0.0.1:${port}`);
  // The socket starts connecting on the next tick.
  await new Promise((resolve) => process.nextTick(resolve));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
  expect(await reached).toBe(true);
  await new Promise((resolve) => server.close(resolve));
});
