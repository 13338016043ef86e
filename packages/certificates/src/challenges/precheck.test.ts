import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { precheckHttp } from './precheck.ts';

const lookUp = vi.hoisted(() => ({ resolve4: vi.fn(), resolve6: vi.fn() }));
vi.mock('node:dns/promises', () => ({
  Resolver: class {
    resolve4 = lookUp.resolve4;
    resolve6 = lookUp.resolve6;
  },
}));

let server: Server;
let handle: RequestListener;
const absent = () => Promise.reject(Object.assign(new Error(), { code: 'ENOTFOUND' }));

beforeEach(async () => {
  // A stalled process would exceed the timeout of the request.
  vi.spyOn(AbortSignal, 'timeout').mockReturnValue(new AbortController().signal);
  lookUp.resolve4.mockResolvedValue(['127.0.0.1']);
  lookUp.resolve6.mockImplementation(absent);
  server = createServer((...request) => handle(...request)).listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  vi.restoreAllMocks();
  server.close();
});

const check = () => precheckHttp('shop.example.com', 'PRINT', (server.address() as AddressInfo).port);

it('passes when the host responds to a challenge with the thumbprint of this account', async () => {
  handle = ({ url = '', headers }, response) => {
    response.end(headers.host === 'shop.example.com' ? `${url.split('/').at(-1)}.PRINT` : '');
  };
  expect(await check()).toEqual({ result: 'passed' });
});

it('fails when another server responds', async () => {
  handle = (_, response) => void response.end('hello');
  expect(await check()).toEqual({
    result: 'failed',
    problem: 'shop.example.com points to 127.0.0.1, not here',
  });
});

it('reports a host without an address', async () => {
  lookUp.resolve4.mockImplementation(absent);
  expect(await check()).toEqual({ result: 'unresolved', problem: 'shop.example.com has no DNS record yet' });
});
