import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import {
  AcmeIssuer,
  type AcmeIssuerOptions,
  deriveIdentity,
  type IssueRequest,
  type PendingOrder,
} from '@rollcall/certificates';
import { AcmeServer, Cluster, EXTERNAL_ACCOUNT } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { type Fault, FaultyProxy, type Reply } from './https/faulty-proxy.ts';

const HOST = 'shop.rollcall.test';
const { signal } = new AbortController();

let cluster: Cluster;
let proxy: FaultyProxy;
let secret: Buffer;
let saved: PendingOrder | undefined;

beforeAll(async () => {
  cluster = await Cluster.open('acme-faults');
  proxy = await FaultyProxy.start(
    await AcmeServer.start(cluster, { needsExternalAccount: true, skipsValidation: true }),
  );
});
afterAll(async () => {
  proxy?.close();
  await cluster?.close();
});
beforeEach(() => {
  secret = randomBytes(32);
  saved = undefined;
  proxy.fault = undefined;
  proxy.calls.length = 0;
});

/** Each call returns a new issuer with the same account, as after a restart. */
const issuer = (overrides: Partial<AcmeIssuerOptions> = {}) =>
  new AcmeIssuer({
    directory: proxy.directory,
    ca: proxy.ca,
    accountKey: deriveIdentity(secret).accountKey,
    externalAccount: EXTERNAL_ACCOUNT,
    ...overrides,
  });

function issue(overrides: Partial<IssueRequest> = {}, by = issuer()): Promise<string> {
  const saveOrder = async (order: PendingOrder) => {
    saved = order;
  };
  return by.issue({ host: HOST, order: saved, saveOrder, signal, ...overrides });
}

/** Replaces Pebble's successful replies to matching calls. Rejected nonces pass, so that the client retries them. */
const replace =
  (matches: RegExp, change: (reply: Reply) => Partial<Reply>): Fault =>
  async ({ path, payload }, forward) => {
    const reply = await forward();
    return reply.status < 400 && matches.test(path + payload) ? { ...reply, ...change(reply) } : reply;
  };

const problem = (status: number, type: string, detail: string): Reply => ({
  status,
  headers: {},
  body: JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail }),
});

async function expectResumed(): Promise<void> {
  const order = saved;
  proxy.fault = undefined;
  const pem = await issue();
  expect(saved, 'no second order').toBe(order);
  expect(new X509Certificate(pem).checkPrivateKey(createPrivateKey(order?.key ?? ''))).toBe(true);
}

it.each(['/chalZ/', '/finalize-order/', '/certZ/'])('an order is resumed after a 503 at %s', async (path) => {
  proxy.fault = replace(new RegExp(path), () => ({ status: 503, body: '<h1>Unavailable</h1>' }));
  await expect(issue()).rejects.toMatchObject({
    isTransient: true,
    what: expect.stringContaining('status 503'),
  });
  await expectResumed();
});

it('an order that is processing with a Retry-After of one day is reported and resumed, as with ZeroSSL', async () => {
  proxy.fault = replace(/\/my-order\//, ({ body, headers }) => {
    const order = JSON.parse(body);
    if (order.status !== 'valid') return {};
    return {
      body: JSON.stringify({ ...order, status: 'processing' }),
      headers: { ...headers, 'retry-after': '86400' },
    };
  });
  const error = await issue().catch((thrown) => thrown);
  expect(error).toMatchObject({ isTransient: true, what: 'The CA is still processing the order' });
  expect(error.retryAfter - Date.now()).toBeLessThanOrEqual(600_000);
  await expectResumed();
});

it("a challenge that fails but stays pending is reported with the CA's reason, as with step-ca", async () => {
  const error = { type: 'urn:ietf:params:acme:error:connection', detail: 'could not connect' };
  proxy.fault = replace(/\/authZ\//, ({ body }) => {
    const authorization = JSON.parse(body);
    const challenges = authorization.challenges.map((each: object) => ({
      ...each,
      status: 'pending',
      error,
    }));
    return { body: JSON.stringify({ ...authorization, status: 'pending', challenges }) };
  });
  await expect(issue()).rejects.toMatchObject({
    isTransient: false,
    what: 'The CA reports: could not connect',
  });
});

it('Retry-After is honored when the error is not JSON', async () => {
  proxy.fault = async () => ({ status: 429, headers: { 'retry-after': '7200' }, body: 'Too Many Requests' });
  const before = Date.now();
  const { retryAfter } = await issue().catch((thrown) => thrown);
  expect(retryAfter).toBeGreaterThanOrEqual(before + 7_200_000);
});

it('concurrent first orders register one account, and a restart does not use the binding again', async () => {
  let registrations = 0;
  proxy.fault = replace(/externalAccountBinding/, () => {
    registrations += 1;
    return {};
  });
  const shared = issuer();
  await Promise.all(['a', 'b', 'c', 'd'].map((name) => issue({ host: `${name}.${HOST}` }, shared)));
  await issue({ order: undefined });
  expect(registrations).toBe(1);
});

it('a rejected registration names the variable that is missing', async () => {
  await expect(issue({}, issuer({ externalAccount: undefined }))).rejects.toThrow('set ROLLCALL_ACME_EAB');
  // Google Trust Services requires a contact address.
  proxy.fault = async ({ payload }, forward) =>
    payload.includes('termsOfServiceAgreed') && !payload.includes('mailto:')
      ? problem(400, 'invalidContact', 'No contact')
      : await forward();
  await expect(issue()).rejects.toThrow('The CA reports: No contact; set ROLLCALL_ACME_EMAIL');
  expect(await issue({}, issuer({ email: 'admin@rollcall.test' }))).toContain('BEGIN CERTIFICATE');
});

it("a renewal succeeds although the saved order and the replaced certificate are another account's", async () => {
  const replaces = await issue();
  expect(await issuer().renewalWindow(replaces, signal)).toMatchObject({ start: expect.any(Number) });
  secret = randomBytes(32);
  const pem = await issue({ replaces });
  expect(proxy.calls.some(({ payload }) => payload.includes('"replaces"'))).toBe(true);
  expect(new X509Certificate(pem).serialNumber).not.toBe(new X509Certificate(replaces).serialNumber);
});

it('deactivating an account is idempotent, and never registers one', async () => {
  expect(await issuer().deactivateAccount(signal)).toBe(false);
  await issue();
  expect([await issuer().deactivateAccount(signal), await issuer().deactivateAccount(signal)]).toEqual([
    true,
    true,
  ]);
});
