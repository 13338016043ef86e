import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CATALOGUE } from './catalogue.ts';
import { parseSettings, restrictsAccess } from './parse-settings.ts';
import { expandPasswordFiles } from './password-files.ts';

const APR1 = 'anna:$apr1$8sFt66rZ$eup.HOtZcQ/VrnApBM3rR/';

it.each([
  ['redirect-host=WWW', 'redirect-host', 'www'],
  ['redirect-host=New.example.com', 'redirect-host', 'new.example.com'],
  ['path-prefix=/api', 'path-prefix', '/api /'],
  ['path-prefix=/api  /v2', 'path-prefix', '/api /v2'],
  ['request-header=X-A: b=c&d', 'request-header', '=x-a:b=c&d'],
  ['response-header=+Set-Cookie: a=b; path=/', 'response-header', '+set-cookie:a=b; path=/'],
  ['answer-header=-Server', 'response-header', '-server:'],
  ['max-body=10', 'max-body', '10000000'],
  ['max-body=500KB', 'max-body', '500000'],
  ['max_body=1.5 MiB', 'max-body', '1572864'],
  ['timeout=30', 'timeout', '30000'],
  ['timeout=500ms', 'timeout', '500'],
  ['idleTimeout=2H', 'idle-timeout', '7200000'],
  ['allow-from=::1, CloudFlare', 'allow-from', '::1,cloudflare'],
  ['allow_from=10.1.2.3/8, ::1, Cluster', 'allow-from', '10.0.0.0/8,::1,cluster'],
  [`BasicAuth=${APR1}`, 'basic-auth', APR1],
  ['forward-auth=login', 'forward-auth', 'login/'],
  ['forward-auth=login/verify/?rd=https://a.example/', 'forward-auth', 'login/verify/?rd=https://a.example/'],
  ['forward-auth-headers=Remote-User, X-Team-*', 'forward-auth-headers', 'remote-user,x-team-*'],
  ['Balance = "client"', 'balance', 'client'],
])('%s is accepted', (line, name, value) => {
  expect([...parseSettings(line).values]).toEqual([[name, [value]]]);
});

it.each([
  ['max-body=much', /must be a size/],
  ['max-body=101GB', /at most 100GB/],
  ['timeout=0', /must be a duration/],
  ['request-header=Host: x', /cannot change Host/],
  ['response-header=X-A', /`Name: value`/],
  ['redirect-host=*.example.com', /host name to redirect to/],
  ['rate-limit=0', /from 1 to 10000/],
  ['sticky=maybe', /one of on, off/],
  ['sticky', /must be written as sticky=VALUE/],
  ['max-bodi=1', /not a known setting; the settings are allow-from, /],
])('%s is rejected, and the service stays open with its other settings', (line, reason) => {
  expect(parseSettings(`${line}\ncompression=on`)).toMatchObject({
    shown: ['compression=on'],
    rejected: [{ setting: line.split('=', 1)[0], reason: expect.stringMatching(reason) }],
    isClosed: false,
  });
});

it.each([
  ['allow-from=10.0.0.0/99', /CIDR/],
  ['allow-from=', /CIDR/],
  ['allow-from: 10.0.0.0/8', /allow-from=VALUE/],
  ['"allow-from=10.0.0.0/8"', /allow-from=VALUE/],
  ['--set allow-from=10.0.0.0/8', /its own line/],
  ['alow-form=10.0.0.0/8', /not a known/],
  ['allow–from=10.0.0.0/8', /not a known/],
  ['ip-whitelist=10.0.0.0/8', /not a known/],
  ['auth=anna:secret', /not a known/],
  ['htpasswd=/users', /not a known/],
  ['basic-auth anna:secret', /basic-auth=VALUE/],
  ['basic-auth=anna:secret', /NAME:HASH/],
  ['basic-auth=anna:{SHA}secretsecretsecretsecretsec=', /unsalted \{SHA\}/],
  ['basic-auth=anna:$argon2id$v=19$m=1$secret$secret', /Argon2/],
  ['basic-auth=anna:rqXexS6ZhobKA', /DES/],
  ['basic-auth=anna:$$apr1$$secret$$secret', /doubled \$/],
  [`basic-auth=anna:$2y$31$${'a'.repeat(53)}`, /cost above 15/],
  ['basic-auth-file=/users', /unreadable/],
  ['forward-auth=http://login:9000/verify', /without a scheme/],
  ['forward-auth-headers=X-User', /requires forward-auth/],
  ['forward-auth=login/\nforward-auth-headers=*', /header names/],
  ['max-body=1MB allow-from=10.0.0.0/8', /its own line/],
  ['max-body=1MB basic-auth-file=/users', /basic-auth-file on the same line/],
  ['request-header=X-A: 1\\nbasic_auth=anna:secret', /its own line/],
])('%s closes the service, and shows no secret', (text, reason) => {
  const settings = parseSettings(text);
  expect(settings).toMatchObject({ isClosed: true, rejected: [{ reason: expect.stringMatching(reason) }] });
  expect(settings.encoded).toMatch(/^closed=on/);
  expect(restrictsAccess(settings)).toBe(true);
  expect(JSON.stringify([settings.shown, settings.rejected])).not.toContain('secret');
});

it('an invalid user does not lock out the valid ones', () => {
  expect(parseSettings(`basic-auth=bob:x\nbasic-auth=${APR1}`)).toMatchObject({
    isClosed: false,
    shown: ['basic-auth=anna'],
  });
});

it('accepts a BOM, CRLF and comments, and hides secrets', () => {
  const text = `\ufeff# the shop\r\n\r\nbasic-auth=${APR1}\r\nrequest-header='X-Key: secret'\r\nrequest-header=-Cookie`;
  expect(parseSettings(text).shown).toEqual([
    'basic-auth=anna',
    'request-header=X-Key: (hidden)',
    'request-header=-Cookie',
  ]);
});

it('keeps the first of two values, and applies few settings to TCP', () => {
  expect(parseSettings('allow-from=::1\nallow_from=::2\nsticky=off\nbalance=Path', 'tcp')).toMatchObject({
    shown: ['allow-from=::1'],
    isClosed: false,
    rejected: [
      { setting: 'allow_from', reason: 'is given twice; the first value applies' },
      { setting: 'sticky', reason: 'applies only to HTTP services' },
      { setting: 'balance', reason: 'by path applies only to HTTP services' },
    ],
  });
});

it('a password file becomes one line per user, and an empty one closes the service', () => {
  const read = (path: string) => (path === '/users' ? `# staff\r\n${APR1}:comment\r\n` : '\n');
  expect(expandPasswordFiles('sticky=off\nbasic_auth_file="/users"', read)).toBe(
    `sticky=off\nbasic-auth=${APR1}`,
  );
  expect(parseSettings(expandPasswordFiles('basic-auth-file=/empty', read)).isClosed).toBe(true);
});

describe('for generated settings', () => {
  const example = fc.constantFrom(
    ...CATALOGUE.flatMap(({ name, examples }) => examples.map((value) => `${name}=${value}`)),
  );
  const header = fc
    .string({ unit: 'grapheme', maxLength: 900, size: 'max' })
    .map((text) => `response-header=+X-A: a${text}`);
  const noise = fc
    .tuple(fc.constantFrom(...CATALOGUE.map(({ name }) => name), 'x'), fc.string({ unit: 'binary' }))
    .map(([name, value]) => `${name}=${value}`);

  it('the encoded form is one word within the limit, and decodes to the values', () => {
    const accepted = new Set<string>();
    let overflows = 0;
    fc.assert(
      fc.property(fc.array(fc.oneof(example, example, header, noise), { maxLength: 12 }), (lines) => {
        const { encoded, values, rejected } = parseSettings(lines.join('\n'));
        expect(encoded).toMatch(/^[!-~]*$/);
        expect(encoded.length).toBeLessThan(8_020);
        const decoded = new URLSearchParams(encoded);
        for (const [name, expected] of values) {
          expect(decoded.getAll(name)).toEqual(expected);
          accepted.add(name);
        }
        overflows += Number(rejected.some(({ reason }) => reason.startsWith('does not fit')));
      }),
      { numRuns: 300 },
    );
    expect([...accepted].sort()).toEqual(CATALOGUE.map(({ name }) => name).sort());
    expect(overflows).toBeGreaterThan(0);
  });

  it('one typo anywhere in a guard never leaves the service open', () => {
    const guard = fc.constantFrom('allow-from=10.0.0.0/8', `basic-auth=${APR1}`, 'forward-auth=login/verify');
    const typo = fc.constantFrom('', ...'abx_- :="1');
    fc.assert(
      fc.property(guard, fc.nat(14), typo, fc.nat(1), (line, at, inserted, removed) => {
        const text = `${line.slice(0, at)}${inserted}${line.slice(at + removed)}`;
        expect(restrictsAccess(parseSettings(text)), text).toBe(true);
      }),
      { numRuns: 3_000 },
    );
  });
});
