import type { HostStatus } from '@rollcall/haproxy-handler';
import { AcmeServer, AMPLE_TIME, type Balancer, Cluster, until, withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';
import { requestSecurely } from './https/secure-request.ts';

const DOMAIN = 'wild.rollcall.test';
const DOCKERFILE = withPackages(['dnsmasq']);

let cluster: Cluster;
let ha: Balancer;
let ha2: Balancer;

beforeAll(async () => {
  cluster = await Cluster.open('acme-wildcard', AMPLE_TIME);
  const { stage, network } = cluster;
  const dns = await stage.run({
    image: await stage.image('dnsmasq', DOCKERFILE),
    network,
    cmd: ['sleep', 'infinity'],
  });
  const acme = await AcmeServer.start(cluster, { dns: dns.address });
  const options = {
    dns: dns.address,
    ports: [80, 443, 1936],
    env: {
      ...acme.variables,
      ROLLCALL_ACME_DNS: 'on',
      ROLLCALL_HTTPS_SECRET: Buffer.alloc(32, 7).toString('base64'),
    },
  };
  [ha, ha2] = await Promise.all([cluster.balancer('ha', options), cluster.balancer('ha2', options)]);
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `*.${DOMAIN}` } });
  await until('the reason why it is not ordered yet', statusOf, {
    accept: (status) =>
      /needs an NS record for _acme-challenge\.wild\.rollcall\.test/.test(status?.problem ?? ''),
  });
  // The name is delegated to the balancer that does not order, so the challenge has to be shared.
  const delegation = `--server=/_acme-challenge.${DOMAIN}/${ha.container.address}`;
  expect((await dns.exec(['dnsmasq', '--no-resolv', '--user=root', delegation])).exitCode).toBe(0);
});
afterAll(() => cluster?.close());

const statusOf = async (): Promise<HostStatus | undefined> =>
  (await balancerStatus(ha)).https?.hosts.find(({ host }) => host === `*.${DOMAIN}`);

it('the balancers obtain a wildcard certificate with the DNS-01 challenge', async () => {
  for (const balancer of [ha, ha2]) {
    await until("the app with the CA's certificate", () => requestSecurely(balancer, `shop.${DOMAIN}`), {
      accept: ({ status, issuer }) => status === 200 && issuer.includes('Pebble'),
      limitMs: 400_000,
    });
  }
  expect((await requestSecurely(ha, `blog.${DOMAIN}`)).status).toBe(200);
});

it('HTTP requests to its hosts are redirected', async () => {
  // A balancer turns the redirect on only after it has installed the certificate.
  const get = () => ha.get('/a?b=c', { headers: { host: `blog.${DOMAIN}` } });
  const { headers } = await until('a redirect', get, { accept: ({ status }) => status === 308 });
  expect(headers.location).toBe(`https://blog.${DOMAIN}/a?b=c`);
});
