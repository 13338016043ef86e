import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { SlowLink } from './slow-link.ts';

it.each([
  { clients: 1, serverMs: 0 },
  { clients: 1, serverMs: 30 },
  { clients: 4, serverMs: 0 },
])('counts three rounds of $clients requests that take $serverMs ms as 3', async ({ clients, serverMs }) => {
  const waiting: Socket[] = [];
  const respond = () => waiting.splice(0).map((socket) => socket.write('!'));
  const server = createServer((socket) => {
    socket.on('data', () => waiting.push(socket) === clients && setTimeout(respond, serverMs));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const link = await SlowLink.open((server.address() as AddressInfo).port, 4);
  onTestFinished(() => {
    link.close();
    server.close();
  });
  const sockets = Array.from({ length: clients }, () => connect(link.port, '127.0.0.1'));
  for (let round = 0; round < 3; round++) {
    for (const socket of sockets) socket.write('?');
    await Promise.all(sockets.map((socket) => once(socket, 'data')));
  }
  expect(link.roundTrips).toBe(3);
});
