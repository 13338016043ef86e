import { expect, it } from 'vitest';
import { namedPortEntries, namedPorts } from './named-ports.ts';

const holders = new Map([['api', { socket: '/name.api', stamp: 1 }]]);
const api = { name: 'api1', backend: 'api', port: 3000, routes: [], mode: 'ready' } as const;
const entries = (...nodes: Parameters<typeof namedPortEntries>[0]) =>
  Object.fromEntries(namedPortEntries(nodes, holders));

it('takes port 80 and every declared port, of services with a holder only', () => {
  const nodes = [api, { ...api, otherPorts: [9464] }, { ...api, backend: 'shop' }];
  expect(namedPorts(nodes, holders)).toEqual(['api*80', 'api*3000', 'api*9464']);
});

it('keeps a new port away from the nodes of the previous release', () => {
  expect(entries(api, { ...api, name: 'api2', otherPorts: [9464] })).toEqual({
    'PORT:api:80': 'api/http',
    'PORT:api:3000': 'api/h1',
    'PORT:api:9464': 'api/none',
    'NO-PORT:api:9464/api1': 'on',
  });
});

it('follows the nodes in rotation when the protocol changes', () => {
  expect(entries({ ...api, protocol: 'h2c' }, { ...api, mode: 'maint' })['PORT:api:3000']).toBe('api/h2');
});

it("serves a TCP service on its own port and on its route's", () => {
  expect(entries({ ...api, backend: 'tcp:api', routes: [{ route: 'tcp:25', since: 0 }] })).toEqual({
    'PORT:api:25': 'tcp:api/tcp',
    'PORT:api:3000': 'tcp:api/tcp',
  });
});
