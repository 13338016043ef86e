import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Connection } from './connection.ts';

it('reports a collector that accepts the connection and then stalls as not reading', async () => {
  const sockets: Socket[] = [];
  const collector = createServer({ pauseOnConnect: true }, (socket) => sockets.push(socket));
  await once(collector.listen(0, '127.0.0.1'), 'listening');
  const setTimeout = vi.spyOn(Socket.prototype, 'setTimeout');
  onTestFinished(() => {
    setTimeout.mockRestore();
    for (const socket of sockets) socket.destroy();
    collector.close();
  });
  const { port } = collector.address() as AddressInfo;
  const connection = await Connection.open({ host: '127.0.0.1', port });
  await connection.send(Buffer.from('a line\n'));
  // Fake timers do not affect sockets, so shorten the idle timeout instead.
  (setTimeout.mock.contexts.at(-1) as Socket).setTimeout(1);
  await expect(connection.finish()).rejects.toThrow('it is not reading');
});
