import fc from 'fast-check';
import { expect, it } from 'vitest';
import { duration, size } from './amounts.ts';
import { headerChange, headerNames } from './headers.ts';
import { authEndpoint, hostHeader, pathPrefix, redirectHost } from './targets.ts';
import { splitUser, user } from './users.ts';

const space = fc.constantFrom('', ' ');
const headerName = fc.stringMatching(/^X-[A-Za-z0-9-]{1,12}$/);
const path = fc.stringMatching(/^(\/[a-z0-9]{1,8}){1,3}$/);

it.each([
  ['size', size, { '': 1e6, B: 1, kB: 1e3, MiB: 2 ** 20, GB: 1e9, gib: 2 ** 30 }, 100e9],
  ['duration', duration, { '': 1_000, ms: 1, S: 1_000, m: 60_000, h: 3_600_000 }, 86_400_000],
])('converts a %s to its base unit, and rejects one that is out of range', (_, { parse }, units, max) => {
  const property = fc.property(
    fc.nat(200),
    space,
    fc.constantFrom(...Object.entries(units)),
    (amount, gap, [unit, factor]) => {
      const value = amount * factor;
      expect(parse(`${amount}${gap}${unit}`)).toBe(value > 0 && value <= max ? String(value) : undefined);
    },
  );
  fc.assert(property);
});

it('keeps the value of a header change, and rejects one with a line break', () => {
  const property = fc.property(
    headerName,
    space,
    fc.stringMatching(/^[!-~][ -~]*[!-~]$/),
    (name, gap, value) => {
      const lower = name.toLowerCase();
      const changes = [`${name}:${gap}${value}`, `+${gap}${name}:${value}`, `-${gap}${name}`];
      expect(changes.map(headerChange.parse)).toEqual([
        `=${lower}:${value}`,
        `+${lower}:${value}`,
        `-${lower}:`,
      ]);
      expect(headerChange.parse(`${name}: ${value}\r\nA: b`)).toBeUndefined();
    },
  );
  fc.assert(property);
});

it('normalizes a list of header names, and rejects one with a reserved header', () => {
  const property = fc.property(
    fc.array(headerName, { minLength: 1 }),
    fc.constantFrom(',', ', ', ' '),
    (names, separator) => {
      expect(headerNames.parse(names.join(separator))).toBe(names.join(',').toLowerCase());
      expect(headerNames.parse([...names, 'Host'].join(separator))).toBeUndefined();
    },
  );
  fc.assert(property);
});

it('accepts a host, but not a URL', () => {
  const property = fc.property(fc.stringMatching(/^([a-z][a-z0-9]{0,8}\.){1,3}org$/), path, (host, rest) => {
    expect(redirectHost.parse(host.toUpperCase())).toBe(host);
    expect(hostHeader.parse(`${host}:8080`)).toBe(`${host}:8080`);
    for (const { parse } of [redirectHost, hostHeader, authEndpoint])
      expect(parse(`https://${host}${rest}`)).toBeUndefined();
  });
  fc.assert(property);
});

it('keeps the paths of a prefix and an authentication endpoint, which default to /', () => {
  const property = fc.property(path, fc.option(path), (from, to) => {
    expect(pathPrefix.parse(to ? `${from} \t${to}` : from)).toBe(`${from} ${to ?? '/'}`);
    expect(authEndpoint.parse(`login${to ?? ''}?next=${from}`)).toBe(`login${to ?? '/'}?next=${from}`);
  });
  fc.assert(property);
});

it('accepts any user with a complete hash, and explains a truncated one', () => {
  const hash = fc.oneof(
    fc.stringMatching(/^\$2[aby]\$1[0-5]\$[./A-Za-z0-9]{53}$/),
    fc.stringMatching(/^\$apr1\$[a-z]{8}\$[./A-Za-z0-9]{22}$/),
    fc.stringMatching(/^sha256:[a-z]{8}:[0-9a-f]{64}$/),
  );
  const property = fc.property(fc.stringMatching(/^[\w@. é]+$/), hash, (name, secret) => {
    const line = `${name}:${secret}`;
    expect(splitUser(user.parse(line) ?? '')).toEqual({ name, secret });
    expect(user.parse(line.slice(0, -1))).toBeUndefined();
    expect(user.diagnose(line.slice(0, -1))).toContain('incomplete');
  });
  fc.assert(property);
});
