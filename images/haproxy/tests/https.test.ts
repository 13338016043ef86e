import { randomBytes } from 'node:crypto';
import { AcmeServer, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { workerOf } from './backend/balancing.ts';
import { requestSecurely } from './https/secure-request.ts';
import { Load } from './services/load.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let acme: AcmeServer;
let balancers: Balancer[];

const SHOP = 'shop.rollcall.test';
const LATE = 'late.rollcall.test';
const secret = randomBytes(32).toString('base64');

/** Both hosts resolve to every balancer. */
const start = (name: string) =>
  cluster.balancer(name, {
    ports: [80, 443, 1936],
    aliases: [SHOP, LATE],
    env: { ...acme.variables, ROLLCALL_HTTPS_SECRET: secret },
  });

beforeAll(async () => {
  cluster = await Cluster.open('https');
  acme = await AcmeServer.start(cluster);
  balancers = [await start('ha'), await start('ha2'), await start('ha3')];
  await until('the balancers to know each other', async () => {
    const members = await Promise.all(balancers.map(async (each) => (await each.status())?.members ?? []));
    return members.every(
      (each) => each.filter(({ status }) => status === 'alive').length === balancers.length,
    );
  });
});
afterAll(() => cluster?.close());

/** Long enough for an order that fails once and is retried. */
const ORDER_TIMEOUT_MS = 400_000;

/** The serial number of the certificate that all of these balancers serve. */
async function serialAtAll(host: string, at: readonly Balancer[]): Promise<string> {
  const serials = async () => {
    const responses = await Promise.all(at.map((each) => requestSecurely(each, host)));
    return responses.map(({ status, issuer, serial }) => `${status} ${issuer.includes('Pebble') && serial}`);
  };
  const [first = ''] = await until(`the same certificate for ${host} at ${at.length} balancers`, serials, {
    accept: ([one, ...others]) => /^200 [0-9A-F]+$/.test(one ?? '') && others.every((each) => each === one),
    limitMs: ORDER_TIMEOUT_MS,
  });
  return first;
}

it('each balancer serves a certificate that one of them has ordered', async () => {
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `/,${SHOP}` } });
  await serialAtAll(SHOP, balancers);
});

it('when the ordering balancer is killed, a peer takes over and loses no request', async () => {
  await acme.pause();
  await cluster.web('s2', { env: { ROLLCALL_SERVICE: 'late', ROLLCALL_ROUTE: LATE } });
  const ordering = await until('one to order', async () => {
    const record = await balancers[0]?.container.readFile(`/var/lib/rollcall/https/hosts/${LATE}.json`);
    const { isRunning, by } = JSON.parse(record ?? '{}').attempt ?? {};
    return isRunning && balancers.find(({ name }) => name === by);
  });
  balancers = balancers.filter((each) => each !== ordering);
  const [one] = balancers;
  if (!one) throw new Error('no balancer is left');
  // Wait for the reload that adds the service. Until then, s1 also serves this host.
  await until('the service over HTTP', () => one.get('/', { headers: { host: LATE } }), {
    accept: (response) => response.text().includes('"host":"s2"'),
  });
  const worker = await workerOf(one);
  const load = new Load(() => one.get(), { pauseMs: 100 });
  await ordering.container.kill();
  await acme.unpause();
  await serialAtAll(LATE, balancers);
  expect(Object.keys(await load.end())).toEqual(['200 s1']);
  expect(await workerOf(one)).toBe(worker);
});

it('a new balancer gets all certificates from its peers, even while the CA is down', async () => {
  const before = await serialAtAll(SHOP, balancers);
  await acme.stop();
  const late = await start('ha4');
  expect(await serialAtAll(SHOP, [...balancers, late])).toBe(before);
  await serialAtAll(LATE, [...balancers, late]);
});
