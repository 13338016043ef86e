/** Apps on one port that differ in their ports, balancers and versions. */
import { Stage, threeFreePorts } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed, withName } from './named.ts';
import { DEPLOY, NeighborApp, neighborImage } from './neighbor-app.ts';
import { Visitors } from './visitors.ts';

// The tests build on each other: each starts from the state that the previous one left.
const id = randomLetters();
const SHOP = { 'http://any.test': `shop${id}` };
const BOTH = { ...SHOP, 'https://blog.test': `blog${id}` };
let stage: Stage;
let shop: NeighborApp;
let blog: NeighborApp;
let blogKeys: object;
let visitors: Visitors;

const containers = async (kind: string) =>
  (await withName(stage.docker, id)).filter((each) => each.startsWith(`container rollcall.${kind}.`));

beforeAll(async () => {
  stage = await Stage.open('unequal-apps');
  // The second balancer gets the port in between.
  const [image, [http, , https]] = await Promise.all([neighborImage(stage, id), threeFreePorts()]);
  blogKeys = { http, https: true, 'https-port': https };
  shop = await NeighborApp.open(stage, {
    name: `shop${id}`,
    image,
    route: '/',
    keys: { http, balancers: 2 },
  });
  blog = await NeighborApp.open(stage, { name: `blog${id}`, image, route: 'blog.test', keys: blogKeys });
  visitors = new Visitors((port) => Number(port === 80 ? http : https));
  await shop.succeed(DEPLOY);
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, id);
  await stage?.close();
});

test('an app with HTTPS joins one without, which keeps all other hosts', async () => {
  await visitors.during(SHOP, () => blog.succeed(DEPLOY));
  await visitors.untilServed(BOTH);
});

test("the first app's balancer is replaced, and a node of the second is drained, without a loss", async () => {
  await visitors.during(BOTH, async () => {
    await Promise.all([
      shop.succeed('restart ha --ready-limit 300'),
      blog.succeed('scale 2 --ready-limit 300'),
    ]);
    await blog.succeed('drain s2');
  });
});

test('a newer app upgrades the gateway without a loss, and an older one leaves it alone', async () => {
  const before = await containers('gateway');
  const newer = await stage.image(
    'newer',
    'FROM rollcall/haproxy\nLABEL org.opencontainers.image.version=99.0.0',
  );
  await blog.configure({ keys: { ...blogKeys, 'balancer-image': newer } });
  expect(await visitors.during(BOTH, () => blog.succeed(DEPLOY))).toMatch(/replace +gateway +newer version/);
  const after = await containers('gateway');
  expect(after).toHaveLength(1);
  expect(after).not.toEqual(before);
  await shop.succeed('upgrade --allow-downgrade');
  expect(await containers('gateway')).toEqual(after);
});

test('the gateway and its HTTPS port go when the second app moves to another port', async () => {
  const [http] = await threeFreePorts();
  await blog.configure({ keys: { http } });
  await visitors.during(SHOP, () => blog.succeed(DEPLOY));
  expect([...(await containers('gateway')), ...(await containers('link'))]).toEqual([]);
  expect(await visitors.get('https://blog.test')).toContain('ECONNREFUSED');
  expect(await visitors.get('http://blog.test', { port: http })).toBe(blog.name);
});
