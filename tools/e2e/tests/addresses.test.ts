import { setTimeout as pause } from 'node:timers/promises';
import { type Balancer, type ClusterNode, until } from '@rollcall/testkit';
import { expect, it, onTestFinished } from 'vitest';
import { clusterOf } from './cluster.ts';

const WEB = 'web.example.com';
const SHOP = 'shop.example.com';
const OTHER_APP = `require('node:http').createServer((_, response) => response.end('"another app"')).listen(3000, '0.0.0.0', () => console.log('listening'))`;
/** Much shorter than a container takes to start at another one's address. */
const REQUEST_EVERY_MS = 20;

const running = clusterOf('addresses', async (cluster) => {
  const ha = await cluster.balancer('ha');
  const s1 = await cluster.web('s1');
  const shop = await cluster.web('shop', { env: { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: SHOP } });
  await until('web', async () => (await nodeFor(ha, WEB)) === 's1');
  await until('shop', async () => (await nodeFor(ha, SHOP)) === 'shop');
  return { ha, s1, shop };
});

/** The node that answers a request for a host; undefined where none does. */
async function nodeFor(ha: Balancer, host: string): Promise<string | undefined> {
  const answer = await ha.get('/', { headers: { host } }).catch(() => undefined);
  return answer?.status === 200 ? (answer.json<{ host?: string }>().host ?? answer.text()) : undefined;
}

/** Sends requests for each host until `end` is called, which returns the nodes that answered, by host. */
function recordNodes(ha: Balancer, hosts: readonly string[]) {
  const seen = new Map(hosts.map((host) => [host, new Set<string>()]));
  const ask = async (host: string) => {
    const node = await nodeFor(ha, host).catch(String);
    if (node !== undefined) seen.get(host)?.add(node);
    return node;
  };
  let isOver = false;
  const loops = hosts.map(async (host) => {
    while (!isOver) await Promise.all([ask(host), pause(REQUEST_EVERY_MS)]);
  });
  const end = async () => {
    isOver = true;
    await Promise.all(loops);
    return [...seen.values()].map((nodes) => [...nodes]);
  };
  onTestFinished(async () => void (await end()));
  const untilAnswered = (host: string, node: string) =>
    until(`${node} to respond for ${host}`, () => ask(host), { accept: (found) => found === node });
  return { untilAnswered, end };
}

/** Resolves when the containers have exited, which frees their addresses. */
async function kill(...nodes: ClusterNode[]): Promise<void> {
  await Promise.all(nodes.map(({ container }) => container.kill()));
  await Promise.all(nodes.map(({ container }) => container.waitForExit()));
}

const addressesOf = (...nodes: ClusterNode[]) => nodes.map(({ container }) => container.address);

it('two services that restart with each other’s address get none of each other’s requests', async () => {
  const { ha, s1, shop } = running();
  const before = addressesOf(s1, shop);
  const { untilAnswered, end } = recordNodes(ha, [WEB, SHOP]);
  await kill(s1, shop);
  // The engine gives the lowest address that is free.
  await shop.container.start();
  await s1.container.start();
  expect(addressesOf(shop, s1)).toEqual(before);
  await untilAnswered(WEB, 's1');
  await untilAnswered(SHOP, 'shop');
  expect(await end()).toEqual([['s1'], ['shop']]);
});

it('nor do they when the balancer restarts as well', async () => {
  const { ha, s1, shop } = running();
  const before = addressesOf(shop);
  await kill(ha, s1, shop);
  await shop.container.start();
  await s1.container.start();
  await ha.container.start();
  expect(addressesOf(s1)).toEqual(before);
  const { untilAnswered, end } = recordNodes(ha, [WEB, SHOP]);
  await untilAnswered(WEB, 's1');
  await untilAnswered(SHOP, 'shop');
  expect(await end()).toEqual([['s1'], ['shop']]);
});

it('an ordinary container at the address of a node that was killed gets none of its requests', async () => {
  const { cluster, ha, s1 } = running();
  const [before] = addressesOf(s1);
  const { untilAnswered, end } = recordNodes(ha, [WEB]);
  await kill(s1);
  const other = await cluster.stage.run({
    image: 'rollcall/base',
    cmd: ['node', '-e', OTHER_APP],
    network: cluster.network,
  });
  expect(other.address).toBe(before);
  await until('the other container to listen', async () => (await other.logs()).includes('listening'));
  // The node restarts at another address.
  await s1.container.start();
  await untilAnswered(WEB, 's1');
  expect(await end()).toEqual([['s1']]);
});

it('the host of a stopped service is answered by no other one, until the service is removed', async () => {
  const { ha, shop } = running();
  const { untilAnswered, end } = recordNodes(ha, [SHOP]);
  await shop.container.stop();
  const post = await ha.get('/', { method: 'POST', body: 'order', headers: { host: SHOP } });
  expect(post.status).toBe(503);
  await shop.container.start();
  await untilAnswered(SHOP, 'shop');
  await shop.container.stop();
  expect(await end()).toEqual([['shop']]);
  const forget = ['/opt/rollcall/bin/forget-service', 'shop'];
  expect(await ha.container.exec(forget)).toMatchObject({ exitCode: 0 });
  await until('web to take over the host', async () => (await nodeFor(ha, SHOP)) === 's1');
});

it('a node reports another one with its name', async () => {
  const { cluster, ha, s1 } = running();
  const twin = await cluster.web('twin', { env: { ROLLCALL_NODE: 's1' } });
  await until('s1 to report it', async () => (await s1.status())?.problem, {
    accept: (problem = '') => problem.includes(`at ${twin.container.address}, is also named s1`),
  });
  await twin.container.stop();
  await until('the problem to be gone', async () => (await s1.status())?.problem === undefined);
  await until('web', async () => (await nodeFor(ha, WEB)) === 's1');
});
