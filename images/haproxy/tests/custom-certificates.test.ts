import { X509Certificate } from 'node:crypto';
import { deriveIdentity, LocalIssuer } from '@rollcall/certificates';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  type TestContainer,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus, workerOf } from './backend/balancing.ts';
import { requestSecurely } from './https/secure-request.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let ha: Balancer;
let tools: TestContainer;

const DIRECTORY = '/etc/rollcall/certificates';
const SHOP = 'shop.example.test';
const BLOG = 'blog.example.test';
const ECDSA = 'ec -pkeyopt ec_paramgen_curve:prime256v1';
const RSA_ONLY = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' } as const;
/** certutil manages certificates with NSS, the library that Firefox uses. */
const DOCKERFILE = withPackages(['libnss3-tools']);

async function run(container: TestContainer, script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await container.exec(['sh', '-ec', script], { user: '0' });
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout;
}

/** Creates a key and a self-signed certificate, which the tests recognize by its issuer. */
async function create(issuer: string, { names = [SHOP], keyType = ECDSA, days = [-1, 30] } = {}) {
  const [from, to] = days.map((day) =>
    new Date(Date.now() + day * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, ''),
  );
  const bundle = await run(
    tools,
    `openssl req -x509 -newkey ${keyType} -nodes -not_before ${from} -not_after ${to} -subj /CN=${issuer} \\
      -addext 'subjectAltName=${names.map((name) => `DNS:${name}`)}' -keyout - -out -`,
  );
  const start = bundle.indexOf('-----BEGIN CERTIFICATE');
  return { key: bundle.slice(0, start), cert: bundle.slice(start), bundle };
}

beforeAll(async () => {
  cluster = await Cluster.open('custom-certificates', AMPLE_TIME);
  const { stage } = cluster;
  tools = await stage.run({ image: await stage.image('tools', DOCKERFILE), cmd: ['sleep', 'infinity'] });
  const { key, cert } = await create('wildcard', { names: ['*.example.test'], keyType: 'rsa:2048' });
  ha = await cluster.balancer('ha', {
    ports: [80, 443, 1936],
    env: { ROLLCALL_HTTPS: 'on' },
    // These files are as Windows editors save them.
    files: {
      [`${DIRECTORY}/site.KEY`]: key.replaceAll('\n', '\r\n'),
      [`${DIRECTORY}/site/cert.txt`]: `\ufeff${cert}`,
    },
  });
  await cluster.web('s1', { env: { ROLLCALL_ROUTE: `/,${SHOP},${BLOG},nas.lan,*.localhost` } });
});
afterAll(() => cluster?.close());

const https = async () => (await balancerStatus(ha)).https;
const hostStatus = async (host: string) => (await https())?.hosts.find((each) => each.host === host);
const add = (files: Record<string, string>) =>
  ha.container.writeFiles(
    Object.fromEntries(Object.entries(files).map(([name, text]) => [`${DIRECTORY}/${name}`, text])),
  );
const untilProblem = (expected: RegExp) =>
  until(`the problem ${expected}`, async () => (await https())?.problem ?? '', {
    accept: (problem) => expected.test(problem),
  });

/** Waits until the status shows a certificate, and clients get the same one. */
async function untilServed(host: string, issuer: string): Promise<void> {
  await until(`the certificate of ${issuer} for ${host}`, async () => {
    expect((await hostStatus(host))?.certificate?.issuer).toBe(issuer);
    expect((await requestSecurely(ha, host)).issuer).toBe(issuer);
    return true;
  });
}

it('a mounted wildcard certificate is served', async () => {
  await untilServed(SHOP, 'wildcard');
  await until('the app', () => requestSecurely(ha, BLOG), { accept: ({ status }) => status === 200 });
});

it('the newest valid certificate of each host is served, without a reload', async () => {
  const worker = await workerOf(ha);
  await add({ 'm-old.pem': (await create('old', { names: [SHOP, BLOG], days: [-60, 300] })).bundle });
  await untilServed(SHOP, 'old');
  await add({
    'a-expired.pem': (await create('expired', { days: [-2, -1] })).bundle,
    'b-future.pem': (await create('future', { days: [1, 90] })).bundle,
    'z-new.pem': (await create('new', { days: [-5, 30] })).bundle,
  });
  await untilServed(SHOP, 'new');
  await untilServed(BLOG, 'old');
  expect(await workerOf(ha), 'no reload').toBe(worker);
});

it('RSA and ECDSA certificates are served alongside each other', async () => {
  await add({ 'rsa.pem': (await create('rsa', { keyType: 'rsa:2048' })).bundle });
  await until('the RSA certificate', async () => (await hostStatus(SHOP))?.alternative?.issuer === 'rsa');
  expect((await requestSecurely(ha, SHOP, RSA_ONLY)).issuer).toBe('rsa');
  await untilServed(SHOP, 'new');
});

it('a certificate that HAProxy rejects is named, and the previous one stays', async () => {
  await add({ 'weak.pem': (await create('weak', { keyType: 'rsa:512', days: [0, 30] })).bundle });
  const problem = await until('the problem', async () => (await hostStatus(SHOP))?.problem);
  expect(problem).toMatch(/weak\.pem was rejected: HAProxy reports: /);
  expect((await requestSecurely(ha, SHOP, RSA_ONLY)).issuer).toBe('rsa');
});

it('files that are removed while the handler is down are no longer served, also after a reload', async () => {
  await ha.signalService('handler', 'p');
  await run(ha.container, `cd ${DIRECTORY}; rm -r *.pem`);
  // HAProxy would prefer this ECDSA wildcard to the RSA certificate for the exact name.
  await add({
    'exact.pem': (await create('exact', { keyType: 'rsa:2048' })).bundle,
    'wild.pem': (await create('wild', { names: ['*.example.test'] })).bundle,
  });
  await ha.killService('handler');
  await untilServed(SHOP, 'exact');
  await untilServed(BLOG, 'wild');
  const worker = await workerOf(ha);
  await ha.killService('haproxy');
  await until('a new worker', () => workerOf(ha), { accept: (now) => now !== worker });
  for (const [host, issuer] of [
    [SHOP, 'exact'],
    [BLOG, 'wild'],
  ] as const) {
    expect((await until('HAProxy to restart', () => requestSecurely(ha, host))).issuer).toBe(issuer);
  }
});

/** Does what certbot does: it adds numbered files to archive/, with a key that only root can read, and links to them. */
async function certbot(version: number, days: number[]): Promise<void> {
  const { key, cert } = await create(`certbot${version}`, { names: [BLOG], days });
  const archive = `le/archive/${BLOG}`;
  await add({ [`${archive}/privkey${version}.pem`]: key, [`${archive}/fullchain${version}.pem`]: cert });
  await run(
    ha.container,
    `cd ${DIRECTORY}/le; mkdir -p live/${BLOG} accounts renewal; chmod 700 accounts
    echo text | tee live/README live/${BLOG}/README renewal/${BLOG}.conf cli.ini
    chmod 600 archive/${BLOG}/privkey${version}.pem
    for name in privkey fullchain; do ln -sf ../../archive/${BLOG}/\${name}${version}.pem live/${BLOG}/$name.pem; done`,
  );
}

const grantAccess = () =>
  run(ha.container, `cd ${DIRECTORY}/le; chgrp -R 7373 archive; chmod -R g+rX archive`);

it("certbot's unreadable key is named, and its certificate is served once it is readable and after a renewal", async () => {
  await certbot(1, [-60, 30]);
  await untilProblem(
    /live\/blog\.example\.test\/privkey\.pem cannot be read: give user 7373 read access to its target/,
  );
  await grantAccess();
  await untilServed(BLOG, 'certbot1');
  await certbot(2, [-1, 89]);
  await grantAccess();
  await untilServed(BLOG, 'certbot2');
  await untilProblem(/^$/);
});

it("if only certbot's live/ is mounted, the problem says what to mount", async () => {
  await run(ha.container, `cd ${DIRECTORY}; mv le/live/${BLOG} .; rm -r le`);
  await untilProblem(/privkey\.pem is a link to \.\.\/\.\.\/archive\/.*all of \/etc\/letsencrypt/);
  await untilServed(BLOG, 'wild');
});

it('internal names and *.localhost get a certificate from the local CA', async () => {
  const ca = await ha.container.readFile('/run/rollcall/local-ca.pem');
  expect((await requestSecurely(ha, 'nas.lan', { ca, rejectUnauthorized: true })).status).toBe(200);
  expect((await requestSecurely(ha, 'any.localhost')).issuer).toBe('Rollcall local CA');
});

it("the local root survives a restart, and Firefox's library imports it alongside another cluster's", async () => {
  const root = await ha.container.readFile('/run/rollcall/local-ca.pem');
  await ha.container.restart({ timeoutSeconds: 60 });
  await until('HTTPS', () => requestSecurely(ha, 'nas.lan'));
  expect(await until('the root', () => ha.container.readFile('/run/rollcall/local-ca.pem'))).toBe(root);
  const other = new LocalIssuer(deriveIdentity(Buffer.alloc(32)).localCaKey);
  const leaf = new X509Certificate(await other.issue({ host: 'a.lan' })).toString();
  await tools.writeFiles({
    '/tmp/1.pem': root ?? '',
    '/tmp/2.pem': other.createRoot(),
    '/tmp/leaf.pem': leaf,
  });
  const script = `cd /tmp; certutil -N -d . --empty-password
    for root in 1 2; do certutil -A -d . -n $root -t C,, -i $root.pem; done
    vfychain -pp -d . -u 1 -a leaf.pem 2>&1`;
  expect(await run(tools, script)).toContain('Chain is good');
});
