import { expect, it } from 'vitest';
import { probedUrls, probeRequest } from './probe-plan.ts';

it.each([
  [{}, ['http://localhost/']],
  [{ ROLLCALL_ROUTE: '/api', ROLLCALL_CHECK_HOST: 'shop.test' }, ['http://shop.test/api']],
  [{ ROLLCALL_ROUTE: '*.shop.test' }, ['http://www.shop.test/']],
  [
    { ROLLCALL_ROUTE: 'a.test,b.test/x,c.test,d.test' },
    ['http://a.test/', 'http://b.test/x', 'http://c.test/'],
  ],
  [{ ROLLCALL_ROUTE: 'tcp:5432' }, []],
  [{ ROLLCALL_PORT: 'none' }, []],
])('a node with %j is probed at %j', (env, urls) => {
  expect(probedUrls(env).map(String)).toEqual(urls);
});

it.each([
  ['', '/api/x?y=1', { host: 'shop.test', path: '/api/x?y=1' }],
  ['path-prefix=/api', '/api', { host: 'shop.test', path: '/' }],
  ['path-prefix=/api /v2\nhost=app.internal', '/api/x', { host: 'app.internal', path: '/v2/x' }],
  ['path-prefix=/api', '/apiary', { host: 'shop.test', path: '/apiary' }],
])('with the settings %j, the app gets %s as %j', (settings, path, request) => {
  expect(probeRequest(new URL(`http://shop.test${path}`), { ROLLCALL_SET: settings })).toEqual(request);
});
