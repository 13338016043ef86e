import { isDeepStrictEqual } from 'node:util';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach } from 'vitest';

/**
 * A cluster that all tests of a file share. Each test starts from the state that the previous one left.
 *
 * @param start starts the nodes for the first test
 * @returns what `start` returned, for use inside the tests
 */
export function clusterOf<T>(
  name: string,
  start: (cluster: Cluster) => Promise<T>,
): () => T & { cluster: Cluster } {
  let cluster: Cluster;
  let started: T;
  beforeAll(async () => {
    cluster = await Cluster.open(name, AMPLE_TIME);
    started = await start(cluster);
  });
  beforeEach(({ onTestFailed }) => {
    onTestFailed(() => showLogs(cluster));
  });
  afterAll(() => cluster?.close());
  return () => ({ ...started, cluster });
}

/** The nodes that a balancer lists, by where it lists them. */
async function listings(balancer: Balancer) {
  const stats = await balancer.stats();
  return {
    '/nodes': await balancer.registered(),
    'haproxy.cfg': await balancer.configured(),
    'stats page': stats.map(({ server, status }) => `${server} ${status}`).sort(),
  };
}

/** Waits until all of a balancer's listings have exactly these nodes, and each of them answers. */
export async function untilInService(balancer: Balancer, nodes: readonly string[]): Promise<void> {
  const names = [...nodes].sort();
  const expected = {
    '/nodes': names,
    'haproxy.cfg': names,
    'stats page': names.map((name) => `${name} UP`),
  };
  const what = `${names.join(', ') || 'no node'} in service on ${balancer.name}`;
  await until(what, () => listings(balancer), { accept: (seen) => isDeepStrictEqual(seen, expected) });
  await until(`answers of ${names.join(', ') || 'no node'}`, () => balancer.answering(names.length), {
    accept: (seen) => isDeepStrictEqual(seen, names),
  });
}

/** A cookie that keeps a client at this node. */
export async function cookieFor(balancer: Balancer, node: string): Promise<string> {
  return await until(`a cookie of ${node}`, async () => {
    const answer = await balancer.get();
    if (answer.json<{ host: string }>().host !== node) return undefined;
    return answer.headers['set-cookie']?.map((cookie) => cookie.split(';')[0]).join('; ');
  });
}

/** Prints the last lines of every node's log. */
async function showLogs(cluster: Cluster): Promise<void> {
  for (const { name, container } of cluster.nodes) {
    const lines = (await container.logs().catch(String)).trimEnd().split('\n');
    console.log(`--- ${name}\n${lines.slice(-80).join('\n')}`);
  }
}
