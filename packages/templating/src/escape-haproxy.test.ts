import fc from 'fast-check';
import { expect, it } from 'vitest';
import { escapeHaproxy } from './escape-haproxy.ts';

it.each([
  ['s1', 's1'],
  ['10.0.0.1:3000', '10.0.0.1:3000'],
  ['[fe80::1]:80', '[fe80::1]:80'],
  ['two words', 'two\\x20words'],
  ['a"b\'c', 'a\\x22b\\x27c'],
  ['#\\$', '\\x23\\x5c\\x24'],
  ['é', '\\xc3\\xa9'],
])('writes %s as one word', (value, word) => {
  expect(escapeHaproxy(value)).toBe(word);
});

it.each(['', 'a\nb', 'a\rb', 'a\0b', 'a\tb', '\u0085', '\u007f'])('rejects %j', (value) => {
  expect(() => escapeHaproxy(value)).toThrow(RangeError);
});

// fast-check's own unit 'binary' takes seconds to build.
const anyCharacter = fc
  .oneof(fc.integer({ min: 0, max: 0x7f }), fc.integer({ min: 0, max: 0x10ffff }))
  .map((code) => String.fromCodePoint(code));

it('an escaped value cannot end a word, a quote or a line, or expand a variable', () => {
  const printable = anyCharacter.filter((character) => !/\p{Cc}/u.test(character));
  fc.assert(
    fc.property(fc.string({ unit: printable, minLength: 1 }), (value) => {
      expect(escapeHaproxy(value)).toMatch(/^(?:[A-Za-z0-9._:/@,=+[\]-]|\\x[0-9a-f]{2})+$/);
    }),
  );
});
