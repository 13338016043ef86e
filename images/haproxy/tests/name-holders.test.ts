import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  type ClusterNode,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { untilRouted } from './scripted/services.ts';

const app = readFileSync(new URL('names/app.js', import.meta.url), 'utf8');
const SOCKETS = '/var/lib/rollcall-ports';
/** The balancer uses the second port itself. */
const [MAIN, SECOND, H2C, GREETING, BINARY] = [3000, 1936, 5051, 2525, 9000];

let cluster: Cluster;
let binds: string[];
let ha: Balancer;
let api: TestContainer;
let api1: ClusterNode;

const startBalancer = (name: string) =>
  cluster.balancer(name, {
    binds,
    ports: [],
    env: { ROLLCALL_SERVICE_NAMES: 'on', ROLLCALL_PUBLISHED_PORTS: '7880' },
  });

const startNode = (name: string, port: number, ...others: number[]) =>
  cluster.web(name, {
    files: { '/app/server.mjs': app },
    env: {
      ROLLCALL_COMMAND: 'node /app/server.mjs',
      ROLLCALL_SERVICE: name.slice(0, -1),
      ROLLCALL_ROUTE: '@internal',
      ROLLCALL_CHECK: 'tcp',
      ROLLCALL_PORT: String(port),
      X_ROLLCALL_RELEASE: name,
      ...(others.length > 0 && { X_ROLLCALL_PORTS: others.join(',') }),
    },
  });

const startHolder = (service: string) =>
  cluster.stage.run({
    image: 'rollcall/haproxy',
    entrypoint: ['/opt/rollcall/bin/hold-port', '--name', `${SOCKETS}/name.${service}`],
    network: cluster.network,
    healthCheck: 'never',
    binds,
  });

async function call(port: number, method = 'GET', agent: Agent | false = false): Promise<string> {
  const outgoing = request({ host: api.address, port, method, agent, headers: { host: 'php' } });
  const [response] = await once(outgoing.end(), 'response');
  return await text(response);
}

async function exchange(socket: Socket, data?: string): Promise<string> {
  if (data) socket.write(data);
  return String(await once(socket, 'data'));
}

function callBinary({ address }: TestContainer): Promise<string> {
  const socket = connect(BINARY, address);
  return exchange(socket, '\x01\x01').finally(() => socket.destroy());
}

/** The distinct responses and errors of new and kept-alive connections. */
async function outcomesDuring(change: () => Promise<unknown>): Promise<string[]> {
  const agent = new Agent({ keepAlive: true });
  const outcomes = new Set<string>();
  let isOver = false;
  const callers = [
    () => call(MAIN),
    () => call(MAIN, 'POST', agent),
    () => call(SECOND, 'POST', agent),
    () => callBinary(api),
  ].map(async (send) => {
    while (!isOver) {
      outcomes.add(await send().catch(String));
      await pause(20);
    }
  });
  await change().finally(() => {
    isOver = true;
  });
  await Promise.all(callers);
  agent.destroy();
  return [...outcomes];
}

beforeAll(async () => {
  cluster = await Cluster.open('name-holders', AMPLE_TIME);
  binds = [`${await cluster.stage.memoryVolume('sockets')}:${SOCKETS}`];
  api = await startHolder('api');
  ha = await startBalancer('ha');
  [api1] = await Promise.all([startNode('api1', MAIN, SECOND, H2C, GREETING), startNode('php1', BINARY)]);
  await untilRouted(ha, ['api1', 'php1']);
});
afterAll(() => cluster?.close());

it.each([80, MAIN, SECOND])(
  'HTTP on port %i reaches the service of the address, whatever its Host header',
  async (port) => {
    expect(await call(port)).toBe('api1');
  },
);

it('a new or restarted holder is served without cutting other connections', async () => {
  const open = connect(GREETING, api.address);
  expect(await exchange(open)).toBe('api1');
  const php = await startHolder('php');
  expect(await until('the new name', () => callBinary(php))).toBe('php1');
  await php.restart();
  expect(await until('the restarted name', () => callBinary(php))).toBe('php1');
  expect(await exchange(open, 'NOOP\r\n')).toBe('api1');
  open.destroy();
});

it('a release adds a port, and a drain waits for a TCP connection but not for idle HTTP ones', async () => {
  await expect(callBinary(api)).rejects.toThrow('ECONNREFUSED');
  const open = connect(GREETING, api.address);
  await exchange(open);
  await startNode('api2', MAIN, SECOND, H2C, GREETING, BINARY);
  await untilRouted(ha, ['api2']);
  for (let sent = 0; sent < 4; sent += 1) expect(await callBinary(api)).toBe('api2');

  const channel = connectHttp2(`http://${api.address}:${H2C}`);
  const callHttp2 = () => text(channel.request({ ':path': '/' }));
  for (const node of ['api1', 'api2'])
    await until(`${node} on one channel`, async () => (await callHttp2()) === node);
  const outcomes = await outcomesDuring(async () => {
    const stopped = api1.container.stop();
    await until('the drain to wait', async () =>
      (await balancerStatus(ha)).servers.some(
        ({ node, state, inFlight }) => node === 'api1' && state === 'maint' && inFlight === 1,
      ),
    );
    expect(await exchange(open, 'NOOP\r\n')).toBe('api1');
    expect(await callHttp2()).toBe('api2');
    open.end();
    await stopped;
  });
  channel.close();
  expect(outcomes.filter((each) => each !== 'api1')).toEqual(['api2']);
  expect(await api1.container.logs()).toContain('no more requests are in flight');
});

it('the balancer is replaced without a lost call', async () => {
  const outcomes = await outcomesDuring(async () => {
    await untilRouted(await startBalancer('ha2'), ['api2']);
    await ha.container.stop();
  });
  expect(outcomes).toEqual(['api2']);
});

it("a holder passes on more sockets than Docker 29's soft limit of open files allows", async () => {
  const takes = Array.from({ length: 600 }, (_, at) => `# take PORT_${at} ${2000 + at} /tmp/holder\n`);
  const holder = await cluster.stage.run({
    image: 'rollcall/haproxy',
    entrypoint: ['/opt/rollcall/bin/hold-port', '--name', '/tmp/holder'],
    healthCheck: 'never',
    ulimits: { nofile: { soft: 1_024, hard: 4_096 } },
    files: {
      '/last.cfg': `${takes.join('')}.if defined(PORT_599_IPV4)\n.notice "has the last port"\n.endif\n`,
    },
  });
  await until('the holder', async () => (await holder.exec(['test', '-S', '/tmp/holder'])).exitCode === 0);
  const { stderr } = await holder.exec(['/opt/rollcall/libexec/haproxy', '-c', '-f', '/last.cfg']);
  expect(stderr).toContain('has the last port');
});
