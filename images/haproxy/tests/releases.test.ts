import { AMPLE_TIME, type Balancer, Cluster, type ClusterNode, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { balancerStatus, inSteadyRotation } from './backend/balancing.ts';
import { type SendOptions, script, send, startScripted, untilRouted } from './scripted/services.ts';

const SETTINGS = ['compression=on', 'balance=path', 'retry-404=all'];

let cluster: Cluster;
let ha: Balancer;
/** The only node of `web` without a release. */
let old: ClusterNode;
let web: ClusterNode[];

/** Scripts an asset that only one release has. */
const onlyIn = (release: string, steps: object = {}) =>
  script({ status: 404, releases: { [release]: { status: 200, ...steps } } });

/** Sends enough requests to reach every node first. */
async function outcomes(target: string, options: SendOptions): Promise<string[]> {
  const all = new Set<string>();
  for (let sent = 0; sent < 12; sent += 1) {
    const { status, headers } = await send(ha, target.replace('/', `/${sent}/`), options);
    all.add(`${status} ${String(headers['x-node']).replace(/\d$/, '')}`);
  }
  return [...all].sort();
}

async function timesRequested(path: string): Promise<number> {
  const counts = web.map(({ container }) => request(`http://${container.address}:3000/count${path}`));
  return (await Promise.all(counts)).reduce((sum, count) => sum + Number(count.text()), 0);
}

const routeMap = async () => (await ha.container.readFile('/usr/local/etc/haproxy/routes.map')) ?? '';

beforeAll(async () => {
  cluster = await Cluster.open('releases', AMPLE_TIME);
  ha = await cluster.balancer();
  const shop = { route: 'shop.example', settings: SETTINGS };
  const [first, ...others] = await Promise.all([
    startScripted(cluster, 'web', { route: '/' }, 'old'),
    ...['new1', 'new2'].map((name) => startScripted(cluster, 'web', { route: '/', release: '2' }, name)),
    startScripted(cluster, 'shop', { ...shop, release: 'a' }, 'a'),
    startScripted(cluster, 'shop', { ...shop, release: 'b' }, 'b'),
    ...['c', 'd'].map((release) =>
      startScripted(
        cluster,
        'strict',
        { route: 'strict.example', settings: ['retry-404=off'], release },
        release,
      ),
    ),
  ]);
  old = first;
  web = [first, ...others.slice(0, 2)];
  await untilRouted(ha, ['old', 'new1', 'new2', 'a', 'b', 'c', 'd']);
});
afterAll(() => cluster?.close());

describe('while two releases run', () => {
  it.each(['GET', 'HEAD'])('%s finds an asset of either one', async (method) => {
    await inSteadyRotation(ha, async () => {
      expect(await outcomes('x/app.js', { method, headers: onlyIn('none') })).toEqual(['200 old']);
      expect(await outcomes('x/app.js', { method, headers: onlyIn('2') })).toEqual(['200 new']);
    });
  });

  it.each(['x/hidden', 'x/hidden.html', 'x/users/1.json', 'x/hidden?.js', 'x/hidden;.js', 'x/app.js/hidden'])(
    'the new release can hide %s',
    async (target) => {
      await inSteadyRotation(ha, async () => {
        const headers = { cookie: 'ROLLCALL=new1', 'sec-fetch-dest': 'script', ...onlyIn('none') };
        expect(await outcomes(target, { headers })).toEqual(['404 new']);
      });
    },
  );

  it.each(['x/Logo.PNG', 'x/font.woff2?v=3'])('%s is an asset', async (target) => {
    await inSteadyRotation(ha, async () => {
      expect(await outcomes(target, { headers: onlyIn('none') })).toEqual(['200 old']);
    });
  });

  it('retry-404=off retries no asset', async () => {
    await inSteadyRotation(ha, async () => {
      expect(await outcomes('strict.example/app.js', { headers: onlyIn('c') })).toEqual(['200 c', '404 d']);
    });
  });

  it('a sticky client gets the asset and keeps its node', async () => {
    await inSteadyRotation(ha, async () => {
      const steps = { headers: [['cache-control', 'private']] };
      const response = await send(ha, 'x/app.js', {
        headers: { cookie: 'ROLLCALL=new1', ...onlyIn('none', steps) },
      });
      expect(response.received.node).toBe('old');
      expect(response.headers['set-cookie']).toBeUndefined();
      expect(Object.keys({ ...response.headers, ...response.received.headers }).join()).not.toContain(
        'rollcall',
      );
      expect(await outcomes('x/page', { headers: { cookie: 'ROLLCALL=old' } })).toEqual(['200 old']);
    });
  });

  it('retry-404=all covers every path, also with compression and a balancing method', async () => {
    await inSteadyRotation(ha, async () => {
      const headers = {
        'accept-encoding': 'gzip',
        ...onlyIn('a', { headers: [['content-type', 'text/css']] }),
      };
      expect(await outcomes('shop.example/app.css', { headers })).toEqual(['200 a']);
      for (const path of ['1', '2', '3', '4', '5', '6'])
        expect((await send(ha, `shop.example/${path}`, { headers })).headers['content-encoding']).toBe(
          'gzip',
        );
    });
  });

  it("a real 404 is the app's, after one retry", async () => {
    await inSteadyRotation(ha, async (attempt) => {
      const response = await send(ha, `x/nowhere-${attempt}.js`, { headers: script({ status: 404 }) });
      expect([response.status, response.received.url]).toEqual([404, `/nowhere-${attempt}.js`]);
      expect(await timesRequested(`/nowhere-${attempt}.js`)).toBe(2);
    });
  });

  it('a 404 stays one if the other release fails', async () => {
    await inSteadyRotation(ha, async (attempt) => {
      const all = new Set<string>();
      for (let sent = 0; sent < 12; sent += 1) {
        const { status } = await send(ha, `x/failing-${attempt}-${sent}.js`, {
          headers: onlyIn('2', { status: 500 }),
        });
        all.add(`${status} on attempt ${await timesRequested(`/failing-${attempt}-${sent}.js`)}`);
      }
      expect([...all].sort()).toEqual(['404 on attempt 3', '500 on attempt 1']);
    });
  });

  it.each([
    ['POST', 404],
    ['GET', 500],
    ['GET', 425],
  ])('a %s that gets %i is not repeated', async (method, status) => {
    await inSteadyRotation(ha, async (attempt) => {
      expect(
        (await send(ha, `x/${status}-${attempt}.js`, { method, headers: script({ status }) })).status,
      ).toBe(status);
      expect(await timesRequested(`/${status}-${attempt}.js`)).toBe(1);
    });
  });

  it("the balancer's own 502 is counted for the node that caused it", async () => {
    expect((await send(ha, 'x/crash.js', { headers: script({ hangsUp: true }) })).status).toBe(502);
    await until('the log line', async () =>
      /\/crash\.js: 502 from web\/loop:(old|new)/.test(await ha.container.logs()),
    );
  });
});

describe('with compression', () => {
  const MARKED = 'W/"v1-rollcall-gzip"';
  const tagged = (etag: string, status = 200) => ({
    'accept-encoding': 'gzip',
    ...script({
      status,
      headers: [
        ['content-type', 'application/json'],
        ['etag', etag],
      ],
    }),
  });

  it.each([
    ['GET', '"v1"', MARKED],
    ['PUT', '"v1"', MARKED],
    ['GET', 'W/"v1"', 'W/"v1"'],
  ])('the response to a %s with the ETag %s satisfies If-Match', async (method, etag, sent) => {
    const { headers } = await send(ha, 'shop.example/order', { method, headers: tagged(etag) });
    expect(headers).toMatchObject({ 'content-encoding': 'gzip', etag: sent });
    const { received } = await send(ha, 'shop.example/order', {
      method: 'PUT',
      headers: { 'if-match': sent },
    });
    expect(received.headers['if-match']).toBe(etag);
  });

  it('lists of tags are restored, but If-Range and an uncompressed ETag stay as they are', async () => {
    const conditions = { 'if-none-match': `W/"a,b", ${MARKED},"v2-rollcall-gzip"`, 'if-range': MARKED };
    const { headers, received } = await send(ha, 'shop.example/order', {
      headers: { ...tagged('"v3"'), ...conditions, 'accept-encoding': 'identity' },
    });
    expect(received.headers).toMatchObject({ 'if-none-match': 'W/"a,b", "v1","v2"', 'if-range': MARKED });
    expect(headers.etag).toBe('"v3"');
  });

  it.each([MARKED, '"v1"'])('a 304 repeats the tag %s', async (etag) => {
    const headers = { ...tagged('"v1"', 304), 'if-none-match': etag };
    expect((await send(ha, 'shop.example/order', { headers })).headers.etag).toBe(etag);
  });
});

describe('once the old node is drained', () => {
  beforeAll(async () => {
    await old.signalService('handler', '1');
    await until('the drain', async () => (await routeMap()).includes(':drained'));
  });

  it('it serves only the assets that the new release lacks', async () => {
    await inSteadyRotation(ha, async () => {
      expect(await outcomes('x/app.js', { headers: onlyIn('none') })).toEqual(['200 old']);
      expect(await outcomes('x/page', { headers: { cookie: 'ROLLCALL=old' } })).toEqual(['200 new']);
    });
  });

  it.each([{ status: 500 }, { status: 425 }, { hangsUp: true }])(
    'a 404 stays one if it fails with %j',
    async (failure) => {
      await inSteadyRotation(ha, async () => {
        expect(await outcomes('x/app.js', { headers: onlyIn('none', failure) })).toEqual(['404 new']);
      });
    },
  );

  it('nothing is retried after it has stopped', async () => {
    const stoppedAt = new Date().toISOString();
    await old.container.stop();
    web = web.filter((node) => node !== old);
    await until('the end of the deploy', async () => !(await routeMap()).includes('web=SET'));
    expect((await send(ha, 'x/gone.js', { headers: onlyIn('none') })).status).toBe(404);
    expect(await timesRequested('/gone.js')).toBe(1);
    const { stories } = await until('the node to be gone', () => balancerStatus(ha), {
      accept: ({ servers }) => servers.every(({ node }) => node !== old.name),
    });
    const events = (stories[old.name] ?? []).filter(({ at }) => at >= stoppedAt);
    expect(events.map(({ what }) => what)).not.toContain('unreachable');
  });
});
