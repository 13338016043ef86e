/** Properties of the option parsers. Each generator builds valid input, and each property asserts the parsed value. */
import { resolve } from 'node:path';
import { parseAddress, volumeTarget } from '@rollcall/deploy';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseBytes, parseCapability } from './container-options.ts';
import { integer, pairs } from './options.ts';
import { parseMemory, parseSecret, parseVolume } from './run-options.ts';

const RUNS = { numRuns: 300 };
const MIB = 1024 ** 2;

describe('parseVolume', () => {
  const segments = fc.array(fc.stringMatching(/^[a-z][\w é,=-]{0,8}$/), { minLength: 1, maxLength: 4 });
  const source = fc.oneof(
    fc.stringMatching(/^[A-Za-z0-9][\w.-]{1,20}$/).map((name) => ({ given: name, parsed: name })),
    fc.tuple(fc.constantFrom('/', './', '../'), segments).map(([start, names]) => {
      const given = start + names.join('/');
      return { given, parsed: resolve(given) };
    }),
  );
  const options = fc
    .subarray(['ro', 'z', 'rshared', 'nocopy'])
    .map((some) => (some.length ? `:${some}` : ''));

  it('normalizes both paths, keeps the options, and accepts its own result', () => {
    const property = fc.property(source, segments, options, ({ given, parsed }, names, suffix) => {
      const target = `/${names.join('/')}`;
      const volume = `${parsed}:${target}${suffix}`;
      expect(parseVolume(`${given}:/${names.join('//')}/${suffix}`)).toBe(volume);
      expect(parseVolume(volume)).toBe(volume);
      expect(volumeTarget(volume)).toBe(target);
    });
    fc.assert(property, RUNS);
  });

  it('rejects a relative target and an unknown option', () => {
    const property = fc.property(source, segments, ({ given }, names) => {
      expect(parseVolume(`${given}:${names.join('/')}`)).toBeUndefined();
      expect(parseVolume(`${given}:/${names.join('/')}:readonly`)).toBeUndefined();
    });
    fc.assert(property, RUNS);
  });
});

describe('sizes', () => {
  it('accept every spelling of a unit', () => {
    const spelling = fc.tuple(fc.constantFrom('', ' '), fc.constantFrom('', 'b', 'ib'), fc.boolean());
    const property = fc.property(
      fc.nat(4000),
      fc.nat(3),
      spelling,
      (halves, unit, [space, suffix, isUpper]) => {
        const text = `${halves / 2}${space}${'kmgt'[unit]}${suffix}`;
        expect(parseBytes(isUpper ? text.toUpperCase() : text)).toBe((halves / 2) * 1024 ** (unit + 1));
      },
    );
    fc.assert(property, RUNS);
  });

  it('are valid memory limits from 6 MiB on, and at 0', () => {
    const property = fc.property(fc.nat(12 * MIB), (bytes) => {
      expect(parseMemory(`${bytes}`)).toBe(bytes === 0 || bytes >= 6 * MIB ? bytes : undefined);
    });
    fc.assert(property, { ...RUNS, examples: [[0], [6 * MIB - 1], [6 * MIB]] });
  });
});

describe('parseSecret', () => {
  const name = fc.stringMatching(/^\w[\w.-]{0,63}$/);
  const file = fc.stringMatching(/^[\w ./,=é-]{1,30}$/);

  it('accepts both field orders and both names of the source', () => {
    const property = fc.property(name, file, fc.constantFrom('src', 'source'), (id, path, key) => {
      for (const text of [`id=${id},${key}=${path}`, `${key}=${path},id=${id}`]) {
        expect(parseSecret(text)).toEqual({ name: id, file: path });
      }
    });
    fc.assert(property, RUNS);
  });

  it('rejects a name that would leave /run/secrets', () => {
    const property = fc.property(name, file, (id, path) => {
      for (const outside of [`../${id}`, `${id}/x`, '..']) {
        expect(parseSecret(`id=${outside},src=${path}`)).toBeUndefined();
      }
    });
    fc.assert(property, RUNS);
  });
});

it('parseAddress gives every spelling of an address the same canonical form', () => {
  const groups = fc.array(fc.oneof(fc.constant(0), fc.nat(0xffff)), { minLength: 8, maxLength: 8 });
  const property = fc.property(fc.ipV4(), groups, (ipv4, numbers) => {
    expect(parseAddress(` ${ipv4} `)).toBe(ipv4);
    const hex = numbers.map((number) => number.toString(16));
    const canonical = parseAddress(hex.join(':'));
    expect(canonical).toMatch(/^[0-9a-f:]+$/);
    const padded = hex.map((group) => group.toUpperCase().padStart(4, '0'));
    expect(parseAddress(`[${padded.join(':')}]`)).toBe(canonical);
    expect(parseAddress(`${canonical}%eth0`)).toBeUndefined();
  });
  fc.assert(property, RUNS);
});

it('parseCapability ignores case and the CAP_ prefix', () => {
  const property = fc.property(fc.stringMatching(/^[D-Z][A-Z_]{1,20}$/), (name) => {
    expect([name.toLowerCase(), `CAP_${name}`].map(parseCapability)).toEqual([name, name]);
  });
  fc.assert(property, RUNS);
});

it('an integer option accepts exactly its range', () => {
  const { parse } = integer({ description: 'Count', min: 5, max: 15 });
  const property = fc.property(fc.integer({ min: -5, max: 25 }), (value) => {
    const read = () => parse([` "${value}" `], '--count');
    if (value >= 5 && value <= 15) expect(read()).toBe(value);
    else expect(read).toThrow('an integer from 5 to 15');
  });
  fc.assert(property, RUNS);
});

it('a NAME=VALUE option keeps any value verbatim', () => {
  const { parse } = pairs({ description: 'Variable' });
  const value = fc.string({ unit: fc.constantFrom(...'a ="\',\n$é') });
  const property = fc.property(fc.stringMatching(/^[A-Z][\w.]{0,10}$/), value, (name, text) => {
    expect(parse([`${name}=${text}`], '--env')).toEqual({ [name]: text });
  });
  fc.assert(property, RUNS);
});
