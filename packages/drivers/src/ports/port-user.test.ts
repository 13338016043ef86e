import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type ContainerState, containerLabels, type EngineContainer } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { portUser } from './port-user.ts';

/** A port that a program uses, and a balancer of the cluster that should publish it. */
async function heldFor(state: ContainerState) {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const published = { bind: '127.0.0.1', http: port, stats: port + 1 };
  const labels = containerLabels('blue', {
    node: 'ha',
    role: 'balancer',
    spec: { image: 'ha', env: {}, published },
  });
  // The engine lists ports only of containers that run.
  const balancer = engineContainer('blue-ha', { labels, state, published: [] });
  const user = (cluster: string, changingMs?: number) =>
    portUser({ isLocal: true }, [balancer], cluster, changingMs)('127.0.0.1', port);
  return { server, user };
}

it('a port is free for the cluster while its own balancer starts', async () => {
  const { user } = await heldFor('created');
  expect(await user('blue')).toBeUndefined();
  expect(await user('green')).toBe('another program');
});

it('a port that a balancer has just released is waited for', async () => {
  const { server, user } = await heldFor('exited');
  const found = user('blue');
  setTimeout(() => server.close(), 150);
  expect(await found).toBeUndefined();
});

it('a port of a stopped balancer may be taken by another program', async () => {
  const { user } = await heldFor('exited');
  expect(await user('blue', 10)).toBe('another program');
});

describe('who holds a port', () => {
  function container(bind: string, port: number, cluster?: string): EngineContainer {
    const labels = cluster
      ? containerLabels(cluster, { node: 'ha', role: 'balancer', spec: { image: 'x', env: {} } })
      : {};
    return engineContainer('other', { labels, published: [{ bind, port }] });
  }

  it.each([
    ['127.0.0.1', '127.0.0.1', 'the container other'],
    ['0.0.0.0', '127.0.0.1', 'the container other'],
    ['127.0.0.1', '0.0.0.0', 'the container other'],
    ['127.0.0.2', '127.0.0.1', undefined],
  ])('a container on %s, for a port on %s: %s', async (bind, wanted, user) => {
    const holders = portUser({ isLocal: false }, [container(bind, 8080)], 'rollcall');
    expect(await holders(wanted, 8080)).toBe(user);
    expect(await holders(wanted, 8081)).toBeUndefined();
  });

  it('not the cluster itself', async () => {
    const own = [container('127.0.0.1', 8080, 'rollcall')];
    expect(await portUser({ isLocal: true }, own, 'rollcall')('127.0.0.1', 8080)).toBeUndefined();
    expect(await portUser({ isLocal: true }, own, 'blue')('127.0.0.1', 8080)).toBe('the app "rollcall"');
  });

  it('another program, when the engine is on this machine', async () => {
    const server = createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    onTestFinished(() => void server.close());
    expect(await portUser({ isLocal: true }, [], 'rollcall')('127.0.0.1', port)).toBe('another program');
    expect(await portUser({ isLocal: false }, [], 'rollcall')('127.0.0.1', port)).toBeUndefined();
  });
});

it("the dashboard's port of another app stays taken while its balancer is stopped", async () => {
  const spec = {
    image: 'ha',
    env: {},
    published: { bind: '10.0.0.1', http: 80, stats: 1936, statsBind: '127.0.0.1' },
  };
  const labels = {
    ...containerLabels('blue', { node: 'ha', role: 'balancer', spec }),
    'rollcall.held-ports': '10.0.0.1:80',
  };
  const userOf = portUser(
    { isLocal: false },
    [engineContainer('blue-ha', { labels, state: 'exited' })],
    'green',
  );
  expect(await userOf('127.0.0.1', 1936)).toBe('the app "blue"');
});
