import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { directQueryLine } from './direct-query.ts';
import { checkIdentity, IdentityServer } from './identity.ts';
import { readLines } from './read-lines.ts';

const s1 = { name: 's1', boot: 'b1' };
const at = (port: number) => ({ address: '127.0.0.1', port });

test('a node is recognised at its address, and another one is not', async () => {
  const { port } = await IdentityServer.listen(s1, 0);
  const found = await checkIdentity(s1, at(port), 60_000);
  if (!('connection' in found)) throw new Error(found.problem);
  found.connection.destroy();
  expect(await checkIdentity({ ...s1, boot: 'b2' }, at(port), 60_000)).toMatchObject({ isAnotherNode: true });
});

test('a server whose port is taken listens on another', async () => {
  const first = await IdentityServer.listen(s1, 0);
  const second = await IdentityServer.listen({ name: 's2', boot: 'b2' }, first.port);
  expect(second.port).not.toBe(first.port);
});

test('a port that sends nothing fails in time', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const { port } = silent.address() as { port: number };
  expect(await checkIdentity(s1, at(port), 20)).toEqual({
    problem: 'no response within 20 ms',
    isAnotherNode: false,
  });
  silent.close();
  await once(silent, 'close');
  expect(await checkIdentity(s1, at(port), 60_000)).toMatchObject({
    problem: expect.stringContaining('ECONNREFUSED'),
  });
});

const QUERY = directQueryLine({ to: 's1', Name: 'drain', Payload: Buffer.from('{}') });

/** Connects to a server that is slower to disclose its details than to answer a query, and reads its greeting. */
async function connectToServer() {
  const server = await IdentityServer.listen(s1, 0);
  server.details = 'the details';
  server.disclose = (details) => nextTurn(details);
  server.onQuery = async ({ Name }) => Buffer.from(Name);
  const socket = connect(server.port, '127.0.0.1');
  await readLines(socket, 200);
  return socket;
}

test('requests that arrive together get their responses in order', async () => {
  const socket = await connectToServer();
  socket.write(`details\nunknown\n${QUERY}details\n`);
  expect(await readLines(socket, 200, Infinity)).toBe('the details\ndrain\n');
});

test('a request may arrive in parts', async () => {
  const socket = await connectToServer();
  socket.write(`details\n${QUERY.slice(0, 9)}`);
  // This response shows that the server has received the first part.
  expect(await readLines(socket, 200)).toBe('the details\n');
  socket.write(QUERY.slice(9));
  expect(await readLines(socket, 200)).toBe('drain\n');
});

test('a line that is too long is ignored, and the connection stays open', async () => {
  const socket = await connectToServer();
  socket.write(`${'x'.repeat(200_000)}details\n${QUERY}`);
  expect(await readLines(socket, 200)).toBe('drain\n');
});
