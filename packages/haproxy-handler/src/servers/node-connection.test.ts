import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { IdentityServer } from '@rollcall/membership';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type NodeAddress, NodeConnection, type Reachability } from './node-connection.ts';

const address = '127.0.0.1';
const s1 = { name: 's1', boot: 'b1', address };

const patience = { timeout: 60_000, interval: 5 };

/** Close everything that a test has opened. */
let ends: (() => void)[] = [];
afterEach(() => {
  for (const end of ends) end();
  ends = [];
  vi.useRealTimers();
});
// The timeouts of an attempt advance only with the polls of `vi.waitFor`, so a stalled process cannot exceed them.
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));

/** Accepts connections, as an app does. */
async function listening(port = 0, greeting = '') {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket
      .on('error', () => undefined)
      .resume()
      .write(greeting);
  });
  server.listen(port, address);
  await once(server, 'listening');
  const close = () => {
    for (const socket of sockets) socket.destroy();
    return server.close();
  };
  ends.push(close);
  return {
    port: (server.address() as AddressInfo).port,
    /** Simulates a killed process: its connections close, and its port is free. */
    end: () => once(close(), 'close'),
    untilMet: (times: number) =>
      vi.waitFor(() => expect(sockets.size).toBeGreaterThanOrEqual(times), patience),
  };
}

const nodeAt = (port?: number) => listening(port, 'rollcall s1 b1\n');

function connect(node: NodeAddress) {
  const seen: Reachability[] = [];
  const unproven = vi.fn();
  const onHeartbeat = vi.fn();
  const onChange = (found: Reachability) => seen.push(found);
  const connection = new NodeConnection(node, {
    onChange,
    onHeartbeat,
    onAttempt: () => {},
    onUnproven: unproven,
    unprovenAfterMs: 100,
  });
  ends.push(() => connection.close());
  return { seen, unproven, connection, onHeartbeat };
}

const hasSeen = (seen: readonly Reachability[], ...expected: Reachability['state'][]) =>
  vi.waitFor(() => expect(seen.map(({ state }) => state)).toEqual(expected), patience);

test('a node whose app accepts connections is reachable', async () => {
  const { port } = await listening();
  const { port: identityPort } = await IdentityServer.listen(s1, 0);
  const { seen, unproven } = connect({ ...s1, port, identityPort });
  await hasSeen(seen, 'reachable');
  expect(unproven).not.toHaveBeenCalled();
});

test.each(['before', 'after'])(
  'a node sends heartbeats if they are requested %s it is reached',
  async (when) => {
    const { port } = await listening();
    const { port: identityPort } = await IdentityServer.listen(s1, 0);
    const { seen, connection, onHeartbeat } = connect({ ...s1, port, identityPort });
    if (when === 'after') await hasSeen(seen, 'reachable');
    connection.subscribe();
    await vi.waitFor(() => expect(onHeartbeat.mock.calls.length).toBeGreaterThan(1), patience);
  },
);

test('a node is unreachable while another one is at its address, even if an app there accepts connections', async () => {
  const { port } = await listening();
  const { port: identityPort } = await IdentityServer.listen({ name: 's2', boot: 'b2' }, 0);
  const { seen } = connect({ ...s1, port, identityPort });
  await hasSeen(seen, 'unreachable');
  expect(seen).toMatchObject([{ why: 'was not found at 127.0.0.1: another node responds there' }]);
});

test('an app that does not accept connections from here is waited for', async () => {
  const app = await listening();
  await app.end();
  const { port: identityPort } = await IdentityServer.listen(s1, 0);
  const { seen } = connect({ ...s1, port: app.port, identityPort });
  await hasSeen(seen, 'unreachable');
  expect(seen).toMatchObject([{ isSilent: false }]);
  await listening(app.port);
  await hasSeen(seen, 'unreachable', 'reachable');
});

test('a node is silent if the connection to it times out', async () => {
  const { port } = await listening();
  const dropping = vi.spyOn(Socket.prototype, 'connect').mockReturnThis();
  ends.push(() => dropping.mockRestore());
  const { seen } = connect({ ...s1, port });
  vi.advanceTimersByTime(1_000);
  await hasSeen(seen, 'unreachable');
  expect(seen).toMatchObject([{ isSilent: true }]);
});

test('a node that exited is unreachable at once, even if another takes its address and port', async () => {
  const [app, s1s] = await Promise.all([listening(), nodeAt()]);
  const { seen, unproven } = connect({ ...s1, port: app.port, identityPort: s1s.port });
  await hasSeen(seen, 'reachable');
  await Promise.all([app.end(), s1s.end()]);
  await hasSeen(seen, 'reachable', 'unreachable');
  const other = await listening(app.port);
  await other.untilMet(3);
  expect(seen).toHaveLength(2);
  expect(unproven).not.toHaveBeenCalled();
});

test('a node stays reachable when only its handler was killed', async () => {
  const [app, handler] = await Promise.all([listening(), nodeAt()]);
  const { seen } = connect({ ...s1, port: app.port, identityPort: handler.port });
  await hasSeen(seen, 'reachable');
  await handler.end();
  await app.untilMet(3);
  const next = await nodeAt(handler.port);
  await next.untilMet(1);
  expect(seen).toEqual([{ state: 'reachable' }]);
});

test('a node of an earlier release is reachable when its app is', async () => {
  const { port } = await listening();
  const { seen } = connect({ ...s1, port });
  await hasSeen(seen, 'reachable');
});

test('a node behind a firewall is accepted after a while, with a warning', async () => {
  const app = await listening();
  const closed = await listening();
  await closed.end();
  const { seen, unproven } = connect({ ...s1, port: app.port, identityPort: closed.port });
  await hasSeen(seen, 'reachable');
  expect(unproven).toHaveBeenCalledOnce();
  // The balancer keeps trying.
  await (await nodeAt(closed.port)).untilMet(1);
});
