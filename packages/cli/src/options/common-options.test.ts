import { expect, it } from 'vitest';
import { routes, serviceName } from './common-options.ts';

const route = routes;

it('routes are normalized', () => {
  expect(route.parse(['Shop.Example/api/', '/x, shop.example'], '--route')).toEqual([
    'shop.example/api',
    '/x',
    'shop.example',
  ]);
  expect(route.parse(undefined, '--route')).toBeUndefined();
});

it.each([
  [['shop.example', 'a.*.x'], '--route "shop.example,a.*.x" is not allowed: in "a.*.x", a wildcard'],
  [['tcp:70000'], '--route "tcp:70000" is not allowed'],
  [
    ['/a', 'tcp:5432'],
    '--route "/a,tcp:5432" is not allowed: a service cannot have both HTTP and TCP routes',
  ],
  [[''], '--route "" is not allowed'],
  [[`/${'long'.repeat(20_000)}`], 'at most 64 KiB'],
])('rejects the routes %j', (given, message) => {
  expect(() => route.parse(given, '--route')).toThrow(message);
});

it('the name of a service must fit into its tag', () => {
  const name = serviceName({ description: 'x' });
  expect(name.parse(['shop-2'], '--service')).toBe('shop-2');
  for (const text of ['', '-x', 'a b', 'x'.repeat(33)]) {
    expect(() => name.parse([text], '--service')).toThrow('it must be a service name: at most 32 letters');
  }
});
