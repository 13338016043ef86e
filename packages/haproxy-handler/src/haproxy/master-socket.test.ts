import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { askMaster } from './master-socket.ts';

let directory: string;
let server: Server | undefined;
const sockets: Socket[] = [];
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'master-'));
});
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await new Promise((resolve) => (server ? server.close(resolve) : resolve(undefined)));
  server = undefined;
  await rm(directory, { recursive: true });
});

async function listen(onConnection: (socket: Socket) => void): Promise<string> {
  const path = join(directory, 'socket');
  server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket);
    onConnection(socket);
  });
  await new Promise<void>((resolve) => server?.listen(path, resolve));
  return path;
}

it('sends one command and returns the whole response', async () => {
  const path = await listen((socket) => {
    const asked: Buffer[] = [];
    socket.on('data', (chunk) => asked.push(chunk));
    socket.on('end', () => {
      socket.write(`asked: ${Buffer.concat(asked)}`);
      socket.end('and more\n\n');
    });
  });
  expect(await askMaster(path, 'show proc', 60_000)).toBe('asked: show proc\nand more');
});

it('accepts an empty line as a response', async () => {
  const path = await listen((socket) => socket.once('data', () => socket.end('\n')));
  expect(await askMaster(path, 'enable health', 60_000)).toBe('');
});

it('fails if the connection closes without a response', async () => {
  const path = await listen((socket) => socket.once('data', () => socket.end()));
  await expect(askMaster(path, 'enable health', 60_000)).rejects.toThrow('without a response');
});

it('reports a missing socket as an HAProxy that has not started', async () => {
  const path = join(directory, 'missing');
  const asking = askMaster(path, 'show proc', 60_000);
  await expect(asking).rejects.toMatchObject({ code: 'HAPROXY_UNREACHABLE' });
  await expect(asking).rejects.toThrow('HAProxy has not started yet');
});

it('fails after its time limit', async () => {
  const path = await listen((socket) => socket.resume());
  await expect(askMaster(path, 'show proc', 20)).rejects.toThrow('no response to "show proc" within 20 ms');
});
