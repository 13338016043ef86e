import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type BackendTags, encodeTags, isBackend, parseTags, routesOf, type Tags } from './tags.ts';

const boot = fc.stringMatching(/^[0-9a-f]{12}$/);
const path = fc.stringMatching(/^\/[a-z0-9/?=&_-]{0,40}$/);
const check = fc.oneof(
  fc.constant({ by: 'tcp' as const }),
  path.map((path) => ({ by: 'http' as const, path })),
);
const claims = fc.uniqueArray(
  fc.record({
    route: fc.oneof(
      fc.stringMatching(/^[a-z0-9]{1,8}\.example(\/[a-zA-Z0-9._~%+:=&@-]{0,5}[a-z])?$/),
      fc.stringMatching(/^\/[a-z]{0,8}$/),
    ),
    since: fc.nat(Date.UTC(2050)),
  }),
  { selector: ({ route }) => route, minLength: 1, maxLength: 5 },
);
const backends: fc.Arbitrary<BackendTags> = fc.record({
  role: fc.constant('backend' as const),
  boot,
  service: fc.stringMatching(/^[a-z][a-z0-9-]{0,20}$/),
  port: fc.integer({ min: 1, max: 65_535 }),
  state: fc.constantFrom('starting', 'ready', 'draining'),
  weight: fc.integer({ min: 1, max: 256 }),
  check,
});
const routed = fc.tuple(backends, claims).map(([tags, claims]): BackendTags => ({ ...tags, claims }));
const plain = fc.record({ role: fc.constantFrom('balancer', 'member'), boot });

const backend: BackendTags = {
  role: 'backend',
  boot: '0123456789ab',
  service: 'web',
  port: 3000,
  state: 'ready',
  weight: 100,
  check: { by: 'http', path: '/health' },
};
const raw = encodeTags(backend);

test('the tags of a backend have short keys', () => {
  expect(raw).toEqual({
    v: '1',
    role: 'backend',
    boot: '0123456789ab',
    svc: 'web',
    port: '3000',
    state: 'ready',
    w: '100',
    chk: '/health',
  });
});

test('routes are encoded with the time since when the service has them', () => {
  const claims = [
    { route: 'shop.example.com/api', since: 36 },
    { route: '/', since: 0 },
  ];
  expect(encodeTags({ ...backend, claims })['rt']).toBe('10:shop.example.com/api,0:/');
});

test('a backend without routes has the route /, older than any other', () => {
  expect(routesOf(backend)).toEqual([{ route: '/', since: 0 }]);
});

test('a node can decode the tags of another one', () => {
  fc.assert(
    fc.property(fc.oneof<fc.Arbitrary<Tags>[]>(backends, routed, plain), (tags) => {
      expect(parseTags(encodeTags(tags))).toEqual({ tags });
      expect(isBackend(tags)).toBe(tags.role === 'backend');
    }),
  );
});

test('tags that a later version adds are ignored', () => {
  expect(parseTags({ ...raw, zone: 'eu' })).toEqual({ tags: backend });
});

test.each<[string, Record<string, unknown>, string]>([
  ['nothing at all', {}, 'it has not announced its role yet'],
  ['another version', { ...raw, v: '2' }, 'tag "v" must be 1, the version this node understands, but is "2"'],
  ['no role', { v: '1', boot: 'x' }, 'tag "role" is missing'],
  [
    'a role with a blank',
    { v: '1', role: 'a b', boot: 'x' },
    'tag "role" must be a lower-case word, but is "a b"',
  ],
  ['no port', { ...raw, port: undefined }, 'tag "port" is missing'],
  [
    'a port too high',
    { ...raw, port: '65536' },
    'tag "port" must be an integer from 1 to 65535, but is "65536"',
  ],
  [
    'a port with a sign',
    { ...raw, port: '+1' },
    'tag "port" must be an integer from 1 to 65535, but is "+1"',
  ],
  ['a port in hex', { ...raw, port: '0x10' }, 'tag "port" must be an integer from 1 to 65535, but is "0x10"'],
  ['a weight of none', { ...raw, w: '0' }, 'tag "w" must be an integer from 1 to 256, but is "0"'],
  [
    'an unknown state',
    { ...raw, state: 'up' },
    'tag "state" must be starting, ready or draining, but is "up"',
  ],
  [
    'a template as service',
    { ...raw, svc: '}}{{' },
    'tag "svc" must be a service name: letters, digits and ._-, but is "}}{{"',
  ],
  ['a path with ..', { ...raw, chk: '/a/../b' }, 'tag "chk" must be a path without .., but is "/a/../b"'],
  [
    'a second line',
    { ...raw, chk: '/\nserver x' },
    'tag "chk" must be a path of letters, digits and /._~%?=&:@,;+-, but is "/\\nserver x"',
  ],
  ...[
    '',
    '0:',
    '0:/,',
    '/',
    '0:/a/',
    '0:/,1:/',
    '0:/,0:tcp:80',
    '0:tcp:0',
    '-1:/',
    '00:/',
    '0:A.example',
  ].map((rt): [string, Record<string, unknown>, string] => [
    `the routes "${rt}"`,
    { ...raw, rt },
    `tag "rt" must be a list of SINCE:ROUTE, but is "${rt}"`,
  ]),
  ['a number', { ...raw, boot: 5 }, 'tag "boot" must be string, but is 5'],
  [
    '500 characters',
    { ...raw, boot: 'x'.repeat(500) },
    `tag "boot" must be lower-case letters and digits, but is "${'x'.repeat(39)}...`,
  ],
])('%s is rejected, and the reason names the tag', (_what, tags, refused) => {
  expect(parseTags(tags)).toEqual({ refused });
});

test('changed tags are either rejected with a one-line reason or survive a round trip', () => {
  const keys = fc.constantFrom('v', 'role', 'boot', 'svc', 'port', 'state', 'w', 'chk', 'rt', '__proto__');
  const plausible = fc.constantFrom('1', '80', 'web', 'draining', 'tcp', '/up', '0:/');
  const values = fc.oneof(plausible, fc.string(), fc.anything());
  const outcomes = { accepted: 0, rejected: 0 };
  fc.assert(
    fc.property(fc.dictionary(keys, values, { minKeys: 1, maxKeys: 2 }), (changes) => {
      const parsed = parseTags({ ...raw, ...changes });
      outcomes['refused' in parsed ? 'rejected' : 'accepted'] += 1;
      if ('refused' in parsed) expect(parsed.refused).toMatch(/^[ -~]{1,200}$/);
      else expect(parseTags(encodeTags(parsed.tags))).toEqual(parsed);
    }),
    { numRuns: 500 },
  );
  expect(Math.min(outcomes.accepted, outcomes.rejected)).toBeGreaterThan(40);
});

test('tags that others would reject are not announced', () => {
  const code = { code: 'TAGS_INVALID' };
  expect(() => encodeTags({ ...backend, port: 0 })).toThrow(expect.objectContaining(code));
  expect(() => encodeTags({ role: 'backend', boot: 'x' })).toThrow(expect.objectContaining(code));
  expect(() => encodeTags({ role: 'Admin', boot: 'x' })).toThrow(expect.objectContaining(code));
});

test('tags of more than 512 bytes are not announced', () => {
  const long = (length: number) => ({
    ...backend,
    check: { by: 'http' as const, path: `/${'x'.repeat(length)}` },
  });
  expect(encodeTags(long(300))['chk']).toHaveLength(301);
  expect(() => encodeTags(long(500))).toThrow(expect.objectContaining({ code: 'TAGS_TOO_LONG' }));
});

test('16 other ports fit next to the longest values, and more are rejected', () => {
  const otherPorts = Array.from({ length: 16 }, (_, index) => 65_000 + index);
  const check = { by: 'http', path: '/'.repeat(128) } as const;
  const longest = {
    ...backend,
    service: 's'.repeat(32),
    check,
    release: 'r'.repeat(64),
    settings: 'sticky=off',
    identityPort: 7846,
  };
  expect(parseTags(encodeTags({ ...longest, protocol: 'https', otherPorts }))).toMatchObject({
    tags: { otherPorts },
  });
  for (const wrong of [[...otherPorts, 1], [0], [65_536], []])
    expect(() => encodeTags({ ...backend, otherPorts: wrong })).toThrow('ports');
});

test('the release survives a round trip next to routes that fill the tags', () => {
  const claims = Array.from({ length: 60 }, (_, index) => ({ route: `host${index}.example`, since: 1 }));
  const release = 'r'.repeat(64);
  expect(parseTags(encodeTags({ ...backend, claims, release }))).toMatchObject({ tags: { release } });
});

test('a guarded internal service announces no placeholder route, which a request could name', () => {
  const claims = [{ route: '@internal', since: 0 }];
  expect(encodeTags({ ...backend, claims, settings: 'allow-from=cluster' })['rt']).toBe('0:@internal');
});
