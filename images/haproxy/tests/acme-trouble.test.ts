import { AcmeIssuer, deriveIdentity } from '@rollcall/certificates';
import type { HostStatus } from '@rollcall/haproxy-handler';
import { AcmeServer, AMPLE_TIME, type Balancer, BLOCKED_HOST, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { requestSecurely } from './https/secure-request.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let acme: AcmeServer;
let ha: Balancer;

const GOOD = 'good.rollcall.test';
/** Of the hosts that `*.late.test` allows, only this one has a route. */
const LATE = 'shop.late.test';
const SECRET = 'not-allowed.rollcall.test';
const LOCAL = 'app.localhost';
const [FIRST_SECRET, SECOND_SECRET] = [Buffer.alloc(32, 7), Buffer.alloc(32, 8)];

const variables = () => ({
  ...acme.variables,
  ROLLCALL_HTTPS_HOSTS: [GOOD, BLOCKED_HOST, LOCAL, '*.late.test'].join(),
  ROLLCALL_HTTPS_SECRET_FILE: '/etc/https-secret',
});
const secretFile = (secret: Buffer) => ({ '/etc/https-secret': secret.toString('base64') });

beforeAll(async () => {
  cluster = await Cluster.open('acme-trouble', AMPLE_TIME);
  acme = await AcmeServer.start(cluster, { needsExternalAccount: true });
  const ports = [80, 443, 1936];
  ha = await cluster.balancer('ha', {
    ports,
    aliases: [GOOD, LATE, BLOCKED_HOST, SECRET],
    // A container's variables cannot change, so the old secret is there from the start.
    env: { ...variables(), ROLLCALL_HTTPS_OLD_SECRET: FIRST_SECRET.toString('base64') },
    files: secretFile(FIRST_SECRET),
  });
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `/,${GOOD},${BLOCKED_HOST},${SECRET}` } });
});
afterAll(() => cluster?.close());

const untilStatus = (host: string, balancer: Balancer, accept: (status: HostStatus) => boolean) =>
  until(
    `the status of ${host}`,
    async () => (await balancerStatus(balancer)).https?.hosts.find((each) => each.host === host),
    { accept: (status) => status !== undefined && accept(status) },
  );
const orders = async (host: string) => (await acme.log()).split(`Value:"${host}"`).length - 1;

it('a host that the CA rejects is retried later and does not affect the others', async () => {
  const { problem, nextTryAt } = await untilStatus(
    BLOCKED_HOST,
    ha,
    (status) => status.nextTryAt !== undefined,
  );
  expect(problem).toMatch(/block|policy|forbid/i);
  expect(Date.parse(nextTryAt ?? '')).toBeGreaterThan(Date.now());
  await until('the other host', () => requestSecurely(ha, GOOD), { accept: ({ status }) => status === 200 });
  expect((await ha.get('/', { headers: { host: BLOCKED_HOST } })).status).toBe(200);
});

it('a restart does not forget the attempts, which the CA limits', async () => {
  const attempts = async (): Promise<number[]> => {
    const record = await ha.container.readFile(`/var/lib/rollcall/https/hosts/${BLOCKED_HOST}.json`);
    return JSON.parse(record ?? '').attempt.begun;
  };
  const before = await attempts();
  expect(before.length).toBeGreaterThan(0);
  await ha.container.restart({ timeoutSeconds: 60 });
  await until('the other host', () => requestSecurely(ha, GOOD), { accept: ({ status }) => status === 200 });
  expect((await attempts()).slice(0, before.length)).toEqual(before);
});

it('a node cannot get a certificate for a host that the operator did not allow', async () => {
  expect((await ha.get('/', { headers: { host: SECRET } })).status).toBe(200);
  await untilStatus(GOOD, ha, ({ certificate }) => certificate !== undefined);
  expect((await balancerStatus(ha)).https?.hosts.map(({ host }) => host)).toEqual([
    LOCAL,
    BLOCKED_HOST,
    GOOD,
  ]);
  expect(await orders(SECRET)).toBe(0);
});

it.each([
  { disk: 'full', options: 'size=4k' },
  { disk: 'read-only', options: 'ro' },
])(
  'a balancer with a $disk disk reports it and serves the certificates of its peers',
  async ({ disk, options }) => {
    const other = await cluster.balancer(disk, {
      ports: [80, 443, 1936],
      tmpfs: { '/var/lib/rollcall': options },
      env: variables(),
      files: secretFile(FIRST_SECRET),
    });
    await until('the reason', async () => (await balancerStatus(other)).https?.problem, {
      accept: (problem) => /cannot be stored/.test(problem ?? ''),
    });
    await until('the host', () => requestSecurely(other, GOOD), { accept: ({ status }) => status === 200 });
    expect((await other.get()).status).toBe(200);
    await other.container.stop();
  },
);

it('rotating the secret deactivates the old account and replaces every certificate', async () => {
  expect((await balancerStatus(ha)).https?.problem).toMatch(/OLD_SECRET is ignored/);
  const before = await Promise.all(
    [GOOD, LOCAL].map(async (host) => (await requestSecurely(ha, host)).serial),
  );
  await ha.container.writeFiles(secretFile(SECOND_SECRET));
  await ha.container.restart({ timeoutSeconds: 60 });
  for (const host of [GOOD, LOCAL]) {
    const { issuer } = await until(`a new certificate for ${host}`, () => requestSecurely(ha, host), {
      accept: ({ serial }) => !before.includes(serial),
    });
    expect(issuer).toContain(host === GOOD ? 'Pebble' : 'Rollcall local CA');
  }
  await until('the deactivation', async () =>
    (await ha.container.logs()).includes('OLD_SECRET is deactivated'),
  );
  const { accountKey } = deriveIdentity(FIRST_SECRET);
  const old = new AcmeIssuer({ directory: `https://127.0.0.1:${acme.port}/dir`, ca: acme.ca, accountKey });
  const request = { host: GOOD, saveOrder: async () => {}, signal: new AbortController().signal };
  await expect(old.issue(request)).rejects.toThrow(/deactivated/);
});

it('while the CA is down, a new host gets a local certificate and HTTP keeps working', async () => {
  await acme.stop();
  await cluster.web('late1', { env: { ROLLCALL_SERVICE: 'late', ROLLCALL_ROUTE: LATE } });
  const response = await until('a certificate', () => requestSecurely(ha, LATE), {
    accept: ({ status }) => status === 200,
  });
  expect(response.issuer).toBe('Rollcall local CA');
  expect((await ha.get('/', { headers: { host: LATE } })).status).toBe(200);
});
