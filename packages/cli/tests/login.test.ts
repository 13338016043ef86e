import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type Answer, buildExample, condaProgram, request, Stage, until } from '@rollcall/testkit';
import Provider from 'oidc-provider';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { appImage, ClusterUnderTest, imageWith } from './cluster-under-test.ts';

const SITE = 'http://shop.example.com';
const ECHO = `require('http').createServer((request, response) => response.end(JSON.stringify([request.url, request.headers]))).listen(3000)`;

let stage: Stage;
let cluster: ClusterUnderTest;
let providerServer: Server;

/** Starts an OpenID provider on this machine, at an address that containers reach too. @returns its issuer URL */
async function startProvider(): Promise<string> {
  const { IPAM } = await stage.docker.getNetwork(await stage.network('provider')).inspect();
  providerServer = createServer().listen(0, IPAM?.Config?.[0]?.Gateway);
  await once(providerServer, 'listening');
  const { address, port } = providerServer.address() as AddressInfo;
  const issuer = `http://${address}:${port}`;
  const client = { client_id: 'shop', client_secret: 'secret', redirect_uris: [`${SITE}/oauth2/callback`] };
  const provider = new Provider(issuer, {
    clients: [{ ...client, grant_types: ['authorization_code', 'refresh_token'] }],
    claims: { email: ['email', 'email_verified'], profile: ['name'] },
    conformIdTokenClaims: false,
    issueRefreshToken: () => true,
    ttl: {
      AccessToken: 3600,
      Grant: 3600,
      IdToken: 3600,
      Interaction: 3600,
      RefreshToken: 3600,
      Session: 3600,
    },
    findAccount: (_: unknown, id: string) => ({
      accountId: id,
      claims: () => ({ sub: id, email: `${id}@example.com`, email_verified: true }),
    }),
  });
  providerServer.on('request', provider.callback());
  return issuer;
}

beforeAll(async () => {
  stage = await Stage.open('cli-login');
  cluster = await ClusterUnderTest.open(stage);
  const [upstream, shop, issuer] = await Promise.all([
    condaProgram(stage, 'oauth2-proxy', '7.15.1').then((binary) =>
      appImage(stage, 'oauth2-proxy', { 'oauth2-proxy': binary }),
    ),
    imageWith(stage, 'shop', `ENV ROLLCALL_COMMAND="node -e \\"${ECHO}\\""`),
    startProvider(),
  ]);
  const image = await buildExample(stage, 'login', { 'quay.io/oauth2-proxy/oauth2-proxy': upstream });
  const variables = {
    OIDC_ISSUER_URL: issuer,
    CLIENT_ID: 'shop',
    CLIENT_SECRET: 'secret',
    EMAIL_DOMAINS: 'example.com',
    COOKIE_SECRET: randomBytes(16).toString('hex'),
    COOKIE_SECURE: 'false',
    COOKIE_REFRESH: '1s',
  };
  const file = join(await stage.directory(), '.env');
  await writeFile(
    file,
    Object.entries(variables)
      .map(([name, value]) => `OAUTH2_PROXY_${name}=${value}\n`)
      .join(''),
  );
  const service = (name: string, route: string) => ['--service', name, '--route', route, '--nodes', '1'];
  await cluster.up(...service('login', 'shop.example.com/oauth2'), '--image', image, '--env-file', file);
  await cluster.up(...service('shop', 'shop.example.com'), '--image', shop, '--set', 'forward-auth=login/');
});

afterAll(async () => {
  providerServer?.close();
  providerServer?.closeAllConnections();
  await cluster?.close();
  await stage?.close();
});

/** The names of the site's cookies and the provider's differ, so one jar serves both. */
const cookies = new Map<string, string>();

/** Requests a page as a browser does, with cookies and redirects. */
async function browse(
  address: string,
  form?: string,
  more: Record<string, string> = {},
): Promise<{ url: string; response: Answer }> {
  const url = new URL(address);
  const target = url.origin === SITE ? `http://127.0.0.1:${cluster.http}${url.pathname}${url.search}` : url;
  const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
  const headers = { host: url.host, cookie, 'content-type': 'application/x-www-form-urlencoded', ...more };
  const response = await request(
    target,
    form === undefined ? { headers } : { method: 'POST', headers, body: form },
  );
  for (const line of response.headers['set-cookie'] ?? []) {
    const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? [];
    if (value === '') cookies.delete(name);
    else cookies.set(name, value);
  }
  const { location } = response.headers;
  return location === undefined ? { url: address, response } : await browse(new URL(location, url).href);
}

it('sends a visitor to the provider, and back to the page that they asked for', async () => {
  const forged = { 'x-auth-request-email': 'root@example.com' };
  const login = await browse(`${SITE}/cart?item=1`, undefined, forged);
  expect(login.response.text()).toContain('name="login"');
  const consent = await browse(login.url, 'prompt=login&login=tester&password=any');
  const { response } = await browse(consent.url, 'prompt=consent');
  expect(response.json()).toMatchObject(['/cart?item=1', { 'x-auth-request-email': 'tester@example.com' }]);
});

it('passes the refreshed session cookie to the browser', async () => {
  const first = cookies.get('_oauth2_proxy');
  await until('a new session cookie', async () => {
    await browse(`${SITE}/`);
    return cookies.get('_oauth2_proxy') !== first;
  });
  const { response } = await browse(`${SITE}/`, undefined, { 'x-auth-request-email': 'root@example.com' });
  expect(response.json()).toMatchObject(['/', { 'x-auth-request-email': 'tester@example.com' }]);
});
