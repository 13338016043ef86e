import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { AMPLE_TIME, type Balancer, Cluster, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { UNAWARE_APP } from './unaware-app.ts';

/** The tests build on each other: each starts from the state that the previous one left. */
describe('a sidecar', () => {
  let cluster: Cluster;
  let ha: Balancer;
  let app: TestContainer;
  let sidecar: TestContainer;

  const start = (env: Record<string, string>) =>
    cluster.stage.run({
      image: 'rollcall/sidecar',
      network: `container:${app.id}`,
      env: { ...AMPLE_TIME, ROLLCALL_GOSSIP_KEY: cluster.gossipKey, ...env },
    });

  /** Starts a request whose response takes several seconds. Returns undefined unless the status is 200. */
  async function slowResponse(): Promise<IncomingMessage | undefined> {
    const [response] = (await once(get(`${ha.url}/slow`, { agent: false }), 'response')) as [IncomingMessage];
    if (response.statusCode === 200) return response;
    response.resume();
    return undefined;
  }

  /** Waits until the balancer sends requests to these nodes and no others. */
  const untilServing = (...names: string[]) =>
    until(
      `${names.join(', ') || 'no node'} to serve`,
      async () => (await ha.stats()).filter(({ status }) => status === 'UP').map(({ server }) => server),
      { accept: (serving) => isDeepStrictEqual(serving.sort(), names.sort()) },
    );

  beforeAll(async () => {
    cluster = await Cluster.open('sidecar', AMPLE_TIME);
    const image = await cluster.stage.image('app', UNAWARE_APP);
    ha = await cluster.balancer();
    app = await cluster.stage.run({ image, network: cluster.network });
    // A second node, as a balancer keeps the last one in rotation even when its check fails.
    await cluster.web('s1');
    await untilServing('s1');
  });
  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => console.log(await ha.container.logs(), await sidecar?.logs()));
  });
  afterAll(() => cluster?.close());

  it('brings an unmodified app into rotation', async () => {
    sidecar = await start({ ROLLCALL_NODE: 'shop', ROLLCALL_PORT: '80', ROLLCALL_CHECK: '/' });
    await untilServing('s1', 'shop');
    await until('a response from the app', async () => (await ha.get()).text() === 'shop');
  });

  it('takes the app out of rotation while it does not respond', async () => {
    await app.pause();
    await untilServing('s1');
    await app.unpause();
    await untilServing('s1', 'shop');
  });

  it('names the variable to set when its gossip port is in use', async () => {
    const other = await start({ ROLLCALL_NODE: 'admin', ROLLCALL_PORT: '81' });
    expect(await other.waitForExit()).toBe(78);
    expect(await other.logs()).toContain('choose another with ROLLCALL_GOSSIP_PORT');
  });

  it('can run alongside another one for a second port of the app', async () => {
    const other = await start({
      ROLLCALL_NODE: 'admin',
      ROLLCALL_PORT: '81',
      ROLLCALL_GOSSIP_PORT: '7947',
      ROLLCALL_JOIN: 'rollcall:7946',
    });
    await untilServing('admin', 's1', 'shop');
    await other.stop();
    await untilServing('s1', 'shop');
  });

  it('drains when it is stopped, and no request is lost', async () => {
    const slow = text(await until('a slow response from the app', slowResponse)).catch(String);
    const outcomes: string[] = [];
    let isOver = false;
    const load = (async () => {
      while (!isOver) {
        outcomes.push(await ha.get().then(({ status }) => `status ${status}`, String));
        await pause(10);
      }
    })();
    onTestFinished(() => {
      isOver = true;
    });
    await until('requests to come', () => outcomes.length > 20);
    expect(await sidecar.stop()).toBe(0);
    const enough = outcomes.length + 20;
    await until('more requests', () => outcomes.length > enough);
    isOver = true;
    await load;
    expect(new Set(outcomes)).toEqual(new Set(['status 200']));
    expect(await slow).toHaveLength(30_000);
    expect(await sidecar.logs()).toContain('no more requests are in flight');
    await untilServing('s1');
  });

  it("exits when the app's container stops, logs the reason, and can be restarted after it", async () => {
    // Without a network, its drain lasts until the timeout.
    sidecar = await start({ ROLLCALL_NODE: 'shop', ROLLCALL_PORT: '80', ROLLCALL_DRAIN_SECONDS: '2' });
    await untilServing('s1', 'shop');
    await app.kill();
    await app.waitForExit();
    await sidecar.waitForExit();
    expect(await sidecar.logs()).toContain("the app's container has stopped");
    await untilServing('s1');
    await app.start();
    await sidecar.start();
    await untilServing('s1', 'shop');
  });
});
