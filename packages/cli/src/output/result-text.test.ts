import type { Overview, Published } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import type { ContainerLine } from '../../../deploy/src/state/overview/overview.ts';
import { addressesText, requestFor, resultText } from './result-text.ts';
import type { Paint } from './text.ts';

const published: Published = {
  bind: '0.0.0.0',
  http: 8080,
  stats: 1936,
  statsBind: '127.0.0.1',
  tcp: { 5432: 5433 },
};
const plain: Paint = (_colour, text) => text;
const container: ContainerLine = {
  name: 'c',
  id: 'i',
  state: 'running',
  exitCode: null,
  image: 'x',
  imageId: 'x',
  createdAt: '2026-01-01T00:00:00Z',
  published,
  app: null,
};
const overview: Overview = {
  cluster: 'blue',
  nodes: [{ node: 'ha', role: 'balancer', service: null, container, phase: 'running', seenBy: {} }],
  services: [
    { service: 'db', routes: { ha: ['tcp:5432'] } },
    { service: 'shop', routes: { ha: ['shop.example'] } },
  ],
  hosts: [],
  refusedSettings: [],
  refusedRoutes: [{ by: 'ha', service: 'shop', route: '/', reason: 'is held by web', heldBy: 'web' }],
  unpublished: [],
  refused: [],
  problems: [],
};

it.each([
  ['/', 'curl http://127.0.0.1:8080/'],
  ['/api', 'curl http://127.0.0.1:8080/api'],
  ['shop.example', 'curl -H "Host: shop.example" http://127.0.0.1:8080/'],
  ['shop.example/a/b', 'curl -H "Host: shop.example" http://127.0.0.1:8080/a/b'],
  ['tcp:5432', 'nc 127.0.0.1 5433'],
  ['tcp:6000', undefined],
])('a request by the route %s', (route, command) => {
  expect(requestFor(route, published)).toBe(command);
});

it('says how each service is reached, and what needs attention', () => {
  const text = String(resultText('blue is up', overview, ['ps', 'scale 4 --service shop'], plain));
  expect(text).toBe(`blue is up

  ha        http://127.0.0.1:8080/  dashboard http://127.0.0.1:1936/rollcall  tcp:5432 at 127.0.0.1:5433

Next steps:
  nc 127.0.0.1 5433
  curl -H "Host: shop.example" http://127.0.0.1:8080/
  rollcall ps
  rollcall scale 4 --service shop
  rollcall --help

Rejected routes
  / for shop (at ha): it is held by web
`);
});

it('addresses by IPv6 can be copied', () => {
  expect(addressesText({ ...published, bind: '::', statsBind: 'fd00::2' })).toBe(
    'http://[::1]:8080/  dashboard http://[fd00::2]:1936/rollcall  tcp:5432 at [::1]:5433',
  );
  expect(requestFor('tcp:5432', { ...published, bind: '::1' })).toBe('nc ::1 5433');
});

it.each([
  [{ ...published, statsBind: '0.0.0.0' }, undefined],
  [{ bind: '127.0.0.1', http: 8080, stats: 1936 }, undefined],
  [{ bind: '10.0.0.1', http: 8080, stats: 1936 }, 'dashboard is exposed on 10.0.0.1; `'],
  [
    { bind: '999.1.1.1', http: 8080, stats: 1936 },
    '"999.1.1.1" is not an IP address, so its ports are open on',
  ],
])('names what an older release has left open to others: %j', (open, problem) => {
  const nodes = overview.nodes.map((each) => ({ ...each, container: { ...container, published: open } }));
  const text = String(resultText('', { ...overview, nodes }, [], plain));
  if (problem === undefined) expect(text).not.toContain('Exposed ports');
  else expect(text).toContain(problem);
});

it('suggests no request for an internal service', () => {
  expect(requestFor('@internal', { bind: '127.0.0.1', http: 8080, stats: 1936 })).toBeUndefined();
});

it("names a remote engine's host, except for ports that only it can reach", () => {
  const text = String(
    resultText('blue is up', overview, [], plain, { engineHost: 'ssh://deploy@example.com' }),
  );
  expect(text).toContain(
    'http://example.com:8080/  dashboard http://127.0.0.1:1936/rollcall  tcp:5432 at example.com:5433',
  );
  expect(text).toContain('nc example.com 5433');
});
