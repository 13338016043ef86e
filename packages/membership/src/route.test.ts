import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isKnownBefore, parseRoute, parseRoutes, portRouteOf, routesProblem, tcpPortOf } from './route.ts';

/** The routes that the first release accepts. It rejects members with any other. */
const isReadBefore = (route: string) =>
  /^tcp:\d+$/.test(route) ||
  (/^(?:[a-z0-9][a-z0-9-]{0,62}(?:\.[a-z0-9][a-z0-9-]{0,62})*)?(?:\/[A-Za-z0-9._~%+:=&@-]+)*$/.test(route) &&
    route !== '') ||
  route === '/';

describe('a route', () => {
  it.each([
    ['shop.example.com/api', 'shop.example.com/api'],
    ['Shop.Example.COM/Api/', 'shop.example.com/Api'],
    ['shop.example.com', 'shop.example.com'],
    ['shop.example.com/', 'shop.example.com'],
    ['10.0.0.7/a/b', '10.0.0.7/a/b'],
    ['localhost', 'localhost'],
    ['/', '/'],
    ['/api', '/api'],
    ['/api/v1.2/~me/', '/api/v1.2/~me'],
    ['tcp:5432', 'tcp:5432'],
    ['tcp:65535', 'tcp:65535'],
    ['TCP:80', 'tcp:80'],
    [' /api\r\n', '/api'],
    ['http://example.com/', 'example.com'],
    ['HTTPS://Shop.example.com/Api/', 'shop.example.com/Api'],
    ['shop.example.com:80', 'shop.example.com'],
    ['https://shop.example.com:443/', 'shop.example.com'],
    ['shop.example.com.', 'shop.example.com'],
    ['München.example', 'xn--mnchen-3ya.example'],
    ['/café', '/caf%C3%A9'],
    ['*.Example.com', '*.example.com'],
    ['https://*.example.com:443/api/', '*.example.com/api'],
    ['*.München.example', '*.xn--mnchen-3ya.example'],
    ['TLS:DB.example.com:5432', 'tls:db.example.com:5432'],
    ['sni:mail.example.com.:993', 'sni:mail.example.com:993'],
  ])('%s is %s', (text, route) => {
    expect(parseRoute(text)).toBe(route);
  });

  it.each([
    ...['', '//', '/a//b', '/../etc', '/a/./b', '/a b', '/a,b', '/a?b', '/a#b', '/a;b', '/a\nb', '/{{x}}'],
    ...[
      'a_b.example',
      '.example.com',
      'example..com',
      '-a.example',
      '*',
      '*.*.example.com',
      'a*.example.com',
      'shop.example.com:8080',
    ],
    ...[
      'tcp:0',
      'tcp:65536',
      'tcp:080',
      'tcp:',
      'tcp:80/api',
      'tls:5432',
      'tls:db.example.com',
      'tls:db.example.com:0',
      'sni:*.example.com:443',
      'sni:db.example.com:5432/api',
      'http://',
      'http:///api',
      'ftp://example.com/',
      'user@example.com',
      '.',
      '/\ud800',
      'x'.repeat(300),
    ],
  ])('is not %j', (text) => {
    expect(parseRoute(text)).toBeUndefined();
  });

  it('has one spelling for all ways to write it', () => {
    const anything = fc.oneof(
      fc.string(),
      fc.stringMatching(/^(https?:\/\/|tls:|sni:|\*\.)?[A-Za-z0-9ü.:/-]{1,30}$/),
      fc.stringMatching(
        /^(https?:\/\/)?(\*\.)?[A-Za-zü]{1,8}\.[A-Za-z]{2,4}\.?(\/[A-Za-z0-9%~]{1,5}){0,2}\/?$/,
      ),
      fc.stringMatching(/^(tcp|(tls|sni):[A-Za-z]{1,8}\.example):[0-9]{1,5}$/),
    );
    let valid = 0;
    fc.assert(
      fc.property(anything, (text) => {
        const route = parseRoute(text);
        if (!text.includes(',')) expect(routesProblem(text) === undefined).toBe(route !== undefined);
        if (route === undefined) return;
        valid += 1;
        expect(parseRoute(route)).toBe(route);
        expect(isReadBefore(route)).toBe(isKnownBefore(route));
        expect(route).toMatch(/^[ -~]+$/);
        expect(route).not.toMatch(/[\s,;#|'"\\{}]/);
      }),
      { numRuns: 300 },
    );
    expect(valid).toBeGreaterThan(100);
  });
});

it.each([
  ['shop.example.com:8080', 'remove ":8080"'],
  ['/a, a.*.com', 'in "a.*.com", a wildcard can only replace the first label'],
  ['sni:*.example.com:443', 'cannot use a wildcard'],
  ['tls:db:5432/x', 'tls:HOST:PORT'],
  ['http://example.com/a?b=1', 'remove "?b=1"'],
  ['my_shop.example.com', 'underscore'],
  ['"example.com"', 'letters, digits'],
  ['/a b', 'a path may only'],
  ['/a,', 'it is empty'],
  ['tcp://db:5432', 'tcp:PORT'],
  ['/api,tcp:5432', 'cannot have both'],
])('%s is rejected with the reason', (text, why) => {
  expect(parseRoutes(text)).toBeUndefined();
  expect(routesProblem(text)).toContain(why);
});

describe('a list of routes', () => {
  it('is separated by commas, and keeps each once', () => {
    expect(parseRoutes('/api, Shop.example.com ,/api/')).toEqual(['/api', 'shop.example.com']);
    expect(parseRoutes('tcp:5432,tcp:5433')).toEqual(['tcp:5432', 'tcp:5433']);
  });
  it.each(['', '/,', '/api,,/b', '/api,tcp:5432', '/api /b'])('is not %j', (text) => {
    expect(parseRoutes(text)).toBeUndefined();
  });
});

it('a route by TLS has a host and a port', () => {
  expect(portRouteOf('sni:db.example.com:5432')).toEqual({ by: 'sni', host: 'db.example.com', port: 5432 });
  expect(portRouteOf('tls:db.example.com:70000')).toBeUndefined();
});

it('a TCP route has a port, and no other has', () => {
  expect(['tcp:5432', '/', 'tcp', 'tcp.example/5432'].map(tcpPortOf)).toEqual([
    5432,
    undefined,
    undefined,
    undefined,
  ]);
});
