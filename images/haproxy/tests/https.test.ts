import { randomBytes } from 'node:crypto';
import { type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { workerOf } from './backend/balancing.ts';
import { AcmeServer } from './https/acme-server.ts';
import { requestSecurely } from './https/secure-request.ts';
import { Load } from './services/load.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let acme: AcmeServer;
let balancers: Balancer[];

const SHOP = 'shop.rollcall.test';
const LATE = 'late.rollcall.test';
const secret = randomBytes(32).toString('base64');

/** Each has both hosts in the network's DNS. */
const start = (name: string) =>
  cluster.balancer(name, {
    ...{ ports: [80, 443, 1936], aliases: [SHOP, LATE] },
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

/** More than an order takes that has failed once. */
const ORDER_LIMIT_MS = 400_000;

/** The serial number of the certificate that all of these balancers serve. */
async function serialAtAll(host: string, at: readonly Balancer[]): Promise<string> {
  const serials = async () => {
    const answers = await Promise.all(at.map((each) => requestSecurely(each, host)));
    return answers.map(({ status, issuer, serial }) => `${status} ${issuer.includes('Pebble') && serial}`);
  };
  const [first = ''] = await until(`the same certificate for ${host} at ${at.length} balancers`, serials, {
    accept: ([one, ...others]) => /^200 [0-9A-F]+$/.test(one ?? '') && others.every((each) => each === one),
    limitMs: ORDER_LIMIT_MS,
  });
  return first;
}

it('each balancer serves a certificate that one of them has ordered', async () => {
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `/,${SHOP}` } });
  await serialAtAll(SHOP, balancers);
});

it('when the one that orders is killed, another one goes on, and no request to the others is lost', async () => {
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
  // It has reloaded for the new service: before that, s1 answers for this host, too.
  await until('the service by HTTP', () => one.get('/', { headers: { host: LATE } }), {
    accept: (answer) => answer.text().includes('"host":"s2"'),
  });
  const worker = await workerOf(one);
  const load = new Load(() => one.get('/', { limitMs: 60_000 }));
  await ordering.container.kill();
  await acme.unpause();
  await serialAtAll(LATE, balancers);
  expect(Object.keys(await load.end())).toEqual(['200 s1']);
  expect(await workerOf(one)).toBe(worker);
});

it('one that comes later has all certificates, even without their authority', async () => {
  const before = await serialAtAll(SHOP, balancers);
  await acme.stop();
  const late = await start('ha4');
  expect(await serialAtAll(SHOP, [...balancers, late])).toBe(before);
  await serialAtAll(LATE, [...balancers, late]);
});
