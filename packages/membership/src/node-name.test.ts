import fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeNodeName, isNodeName } from './node-name.ts';

test.each(['s1', 'a', 'A.b_c-9', '0', 'x'.repeat(63), '4f1c9a0b2d3e'])('%j is a name', (name) => {
  expect(isNodeName(name)).toBe(true);
});

test.each([
  '',
  '.',
  '..',
  '-a',
  '_a',
  'a b',
  'a/b',
  '/../',
  'a\n',
  '\na',
  '}}{{',
  'é',
  'x'.repeat(64),
  '$(reboot)',
  '%61',
])('%j is not a name', (name) => {
  expect(isNodeName(name)).toBe(false);
});

test.each([
  ['', '%'],
  ['-a', '%2Da'],
  ['a b', '%61%20b'],
  ['/../', '%2F%2E%2E%2F'],
  ['é', '%C3%A9'],
])('%j is shown as %j', (name, shown) => {
  expect(escapeNodeName(name)).toBe(shown);
});

test('an escaped name is short, safe, never a valid name, and unique', () => {
  // fast-check's own unit 'binary' takes seconds to build.
  const anyCharacter = fc
    .oneof(fc.integer({ min: 0, max: 0x7f }), fc.integer({ min: 0, max: 0x10ffff }))
    .map((code) => String.fromCodePoint(code));
  const anyName = fc.string({ unit: anyCharacter, maxLength: 200 });
  // Unrelated names almost never collide, so the two share a prefix and have short, often equal endings.
  const ending = fc.constantFrom('', 'a', '%', '%25', 'é');
  let equalPairs = 0;
  fc.assert(
    fc.property(anyName, ending, ending, (prefix, first, second) => {
      const [one, other] = [prefix + first, prefix + second];
      if (one === other) equalPairs += 1;
      expect(escapeNodeName(one)).toMatch(/^[A-Za-z0-9%_-]{1,70}$/);
      expect(isNodeName(escapeNodeName(one))).toBe(false);
      expect(escapeNodeName(one) === escapeNodeName(other)).toBe(Buffer.from(one).equals(Buffer.from(other)));
    }),
  );
  expect(equalPairs).toBeGreaterThan(10);
});
