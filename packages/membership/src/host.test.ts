import { expect, it } from 'vitest';
import { hostOf, isPublicHost } from './host.ts';

it.each([
  ['shop.example.com/api', 'shop.example.com'],
  ['localhost', 'localhost'],
  ['/', undefined],
  ['/api', undefined],
  ['tcp:80', undefined],
  ['10.0.0.1/api', undefined],
])('the route %s has the host %s', (route, host) => {
  expect(hostOf(route)).toBe(host);
});

it.each([
  ['shop.example.com', true],
  ['mylocalhost.org', true],
  ['home.arpa.org', true],
  ['localhost', false],
  ['shop.localhost', false],
  ['nas', false],
  ['printer.home.arpa', false],
  ['shop.alt', false],
])('%s is public: %s', (host, expected) => {
  expect(isPublicHost(host)).toBe(expected);
});
