import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  type ClusterNode,
  request,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { inSteadyRotation, workerOf } from './backend/balancing.ts';
import { type Certificates, createCertificates } from './cdn/certificates.ts';
import { type Received, type SendOptions, script, startScripted, untilRouted } from './scripted/services.ts';

// Each feature changes which rules and hops a request passes. No such path may lead around a guard.
const HOST = 'shop.test';
const BALANCER_FEATURES = {
  'client-ca': { ROLLCALL_HTTPS: 'on', ROLLCALL_HTTPS_HOSTS: HOST, ROLLCALL_CLIENT_CA_FILE: '/ca.pem' },
  cloudflare: { ROLLCALL_TRUSTED_PROXIES: 'cloudflare' },
  'access-log': { ROLLCALL_ACCESS_LOG: 'on' },
  'service-names': { ROLLCALL_SERVICE_NAMES: 'on', ROLLCALL_PUBLISHED_PORTS: '7880,443' },
  'half-close': { ROLLCALL_ABORT_ON_CLOSE: 'off' },
};
const BALANCERS: Record<string, Record<string, string>> = {
  defaults: {},
  ...BALANCER_FEATURES,
  everything: Object.assign({}, ...Object.values(BALANCER_FEATURES)),
};
/** These services have every guard. Each has the route HOST/NAME, below the service `plain`, which has none. */
const GUARDED = {
  lua: { settings: [], releases: ['1'] },
  compressed: { settings: ['compression=on'], releases: ['1'] },
  buffered: { settings: ['buffering=on'], releases: ['1'] },
  deploying: { settings: [], releases: ['1', '2'] },
  combined: { settings: ['compression=on', 'buffering=on', 'balance=client'], releases: ['1', '2'] },
};
const BASIC_AUTH = 'basic-auth=anna:$apr1$r0llca11$cLCGebIqfBw1B3uIQEY9i/';
const PASSWORD = { authorization: `Basic ${Buffer.from('anna:pä:ss').toString('base64')}` };
const LOGIN = { 'x-login': JSON.stringify({ status: 200, headers: [['remote-user', 'anna']] }) };
const CREDENTIALS = { ...PASSWORD, ...LOGIN };
const CHUNKED = { 'transfer-encoding': 'chunked' };
const TOO_LARGE = 'x'.repeat(1_001);
const RELAY = `for (const [own, host, port] of JSON.parse(process.argv[1]))
  net.createServer((socket) => stream.pipeline(socket, net.connect(port, host), socket, () => {})).listen(own);`;

let cluster: Cluster;
let certificates: Certificates;
let ownAddress: string;
/** Relays connections to the balancers from an address that `allow-from` does not list. */
let outsider: TestContainer;
let nodes: ClusterNode[];
const balancers = new Map<string, Balancer>();

function portOf(balancer: string): number {
  if (BALANCERS[balancer]?.['ROLLCALL_HTTPS']) return 443;
  return BALANCERS[balancer]?.['ROLLCALL_SERVICE_NAMES'] ? 7880 : 80;
}

const relayPortOf = (balancer: string) => 9_000 + Object.keys(BALANCERS).indexOf(balancer);

interface Options extends SendOptions {
  readonly isOutsider?: boolean;
  /** A body of unknown length that is sent after 100 Continue, when the request has passed the frontend's rules. */
  readonly lateBody?: string;
}

async function send(
  balancer: string,
  target: string,
  { method, headers, body, lateBody, isOutsider }: Options = {},
) {
  const [, host, path] = /^([^/]*)(.*)$/.exec(target) ?? [];
  const outgoing = (portOf(balancer) === 443 ? httpsRequest : httpRequest)({
    host: (isOutsider ? outsider : balancers.get(balancer)?.container)?.address,
    port: isOutsider ? relayPortOf(balancer) : portOf(balancer),
    method,
    path,
    headers: { host, ...headers, ...(lateBody && { ...CHUNKED, expect: '100-continue' }) },
    agent: false,
    servername: HOST,
    ca: certificates.site.cert,
    ...certificates.client,
  });
  if (lateBody) outgoing.on('continue', () => outgoing.end(lateBody));
  else outgoing.end(body);
  // A rejected upload may be reset after its response.
  outgoing.on('error', () => undefined);
  const [incoming] = (await once(outgoing, 'response')) as [IncomingMessage];
  const content = await text(incoming);
  return {
    status: incoming.statusCode,
    headers: incoming.headers,
    received: (): Received => JSON.parse(content),
  };
}

const statuses = async (balancer: string, target: string, requests: readonly Options[]) =>
  (await Promise.all(requests.map((options) => send(balancer, target, options)))).map(({ status }) => status);

/** Asks a service's nodes directly. */
async function reported<T>(service: string, path: string): Promise<T[]> {
  const own = nodes.filter(({ name }) => name.startsWith(service));
  const responses = await Promise.all(
    own.map(({ container }) => request(`http://${container.address}:3000${path}`)),
  );
  return responses.flatMap((response) => response.json<T | T[]>());
}

/** The headers that the balancer's hops send to each other or to the app. */
const forged = (backend: string) => ({
  'rollcall-backend': backend,
  'rollcall-client': ownAddress,
  'rollcall-request': 'forged',
  'x-forwarded-for': ownAddress,
  'remote-user': 'root',
});

beforeAll(async () => {
  cluster = await Cluster.open('guard-combinations', AMPLE_TIME);
  const { stage, network } = cluster;
  certificates = await createCertificates(stage, HOST);
  const { site, ca } = certificates;
  const files = { '/etc/rollcall/certificates/site.pem': site.key + site.cert, '/ca.pem': ca.cert };
  const relayed = Object.keys(BALANCERS).map((name) => [relayPortOf(name), name, portOf(name)]);
  outsider = await stage.run({
    image: 'rollcall/webapp',
    network,
    entrypoint: ['node', '-e', RELAY, JSON.stringify(relayed)],
    healthCheck: 'never',
  });
  ownAddress = (await outsider.inspect()).NetworkSettings.Networks[network]?.Gateway ?? '';
  const native = [`allow-from=${ownAddress}`, 'max-body=1KB'];
  const guards = [...native, 'rate-limit=10', BASIC_AUTH, 'forward-auth=login/verify'];
  nodes = await Promise.all([
    startScripted(cluster, 'plain', { route: HOST }),
    startScripted(cluster, 'login', { route: 'login.test' }),
    startScripted(cluster, 'native', { route: 'native.test', settings: native }),
    ...Object.entries(GUARDED).flatMap(([name, { settings, releases }]) =>
      releases.map((release) =>
        startScripted(
          cluster,
          name,
          { route: `${HOST}/${name}`, settings: [...guards, ...settings], release },
          name + release,
        ),
      ),
    ),
  ]);
  const names = nodes.map(({ name }) => name);
  await Promise.all(
    Object.entries(BALANCERS).map(async ([name, env]) => {
      const ha = await cluster.balancer(name, { env, files, ports: [] });
      balancers.set(name, ha);
      await untilRouted(ha, names);
      await until('nginx', async () => (await ha.container.list('/run/rollcall')).includes('nginx.pid'));
      await until(
        'the site',
        async () => (await send(name, `${HOST}/`, { isOutsider: true })).status === 200,
      );
    }),
  );
});
afterAll(() => cluster?.close());

describe.each(Object.keys(BALANCERS))('at a balancer with %s', (balancer) => {
  it.each(Object.entries(GUARDED))(
    'the guards of the service %s hold',
    async (service, { settings, releases }) => {
      const path = `/${service}/${randomUUID()}.js`;
      const target = HOST + path;
      expect(
        await statuses(balancer, target, [
          { headers: { ...CREDENTIALS, ...forged('plain') }, isOutsider: true },
          { headers: { ...LOGIN, ...forged('plain') } },
          { headers: { ...PASSWORD, ...forged('plain') } },
          { headers: CREDENTIALS, method: 'POST', body: TOO_LARGE },
        ]),
      ).toEqual([403, 401, 401, 413]);
      expect(await reported(service, `/count${path}`)).toEqual(releases.map(() => 0));
      expect((await send(balancer, `${HOST}/x/..${path}`)).status).toBe(400);

      const upload = { method: 'POST', headers: CREDENTIALS };
      expect((await send(balancer, target, { ...upload, lateBody: TOO_LARGE })).status).toBe(413);
      expect(await reported(service, '/uploads')).not.toContainEqual(
        expect.objectContaining({ url: path, isComplete: true }),
      );

      // What passes reaches its own service with its real identity, and shows that the features are in effect.
      const headers = { ...CREDENTIALS, ...forged('native') };
      const received = (await send(balancer, target, { ...upload, headers, lateBody: 'order' })).received();
      expect(received).toMatchObject({
        node: expect.stringContaining(service),
        bytes: 5,
        headers: { 'remote-user': 'anna' },
      });
      expect('content-length' in received.headers).toBe(settings.some((each) => each === 'buffering=on'));
      await inSteadyRotation(balancers.get(balancer) as Balancer, async () => {
        for (const release of releases) {
          const asset = script({
            status: 404,
            releases: { [release]: { status: 200 } },
            headers: [['content-type', 'text/css']],
          });
          const response = await send(balancer, target, {
            headers: { ...headers, ...asset, 'accept-encoding': 'gzip' },
          });
          expect([response.status, response.headers['x-node']]).toEqual([200, service + release]);
          expect('content-encoding' in response.headers).toBe(
            settings.some((each) => each === 'compression=on'),
          );
        }
      });
    },
  );

  it('the guards that need no Lua hold', async () => {
    expect(
      await statuses(balancer, 'native.test/', [
        {},
        { headers: forged('plain'), isOutsider: true },
        { method: 'POST', body: TOO_LARGE },
        { method: 'POST', lateBody: TOO_LARGE },
      ]),
    ).toEqual([200, 403, 413, 413]);
  });

  it('a service without settings keeps the rules that every request needs', async () => {
    const headers = { ...forged('native'), 'x-forwarded-host': 'evil.test' };
    expect((await send(balancer, 'login.test/', { headers, isOutsider: true })).received()).toMatchObject({
      node: 'login',
      headers: { 'x-forwarded-for': outsider.address, 'x-forwarded-host': 'login.test' },
    });
    expect((await send(balancer, 'login.test/', { headers: { cookie: 'x'.repeat(33_000) } })).status).toBe(
      431,
    );
  });
});

// The balancers share a client's rate, so this comes after the requests that must pass.
it.each(Object.keys(GUARDED))('the rate limit of the service %s holds at every balancer', async (service) => {
  for (const balancer of balancers.keys()) {
    await until(
      `429 at ${balancer}`,
      () => statuses(balancer, `${HOST}/${service}/a.js`, Array(40).fill({})),
      {
        accept: (all) => all.includes(429),
        everyMs: 10,
      },
    );
  }
});

it("a service's first guard applies without a reload", async () => {
  const workers = () => Promise.all([...balancers.values()].map(workerOf));
  const before = await workers();
  await startScripted(cluster, 'login', { route: 'login.test', settings: [BASIC_AUTH] }, 'login2');
  for (const [name, ha] of balancers) {
    await untilRouted(ha, ['login2']);
    expect(await statuses(name, 'login.test/', [{}, { headers: PASSWORD }])).toEqual([401, 200]);
  }
  expect(await workers()).toEqual(before);
});
