import fc from 'fast-check';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { prependValue, readData, scalarText, setValue } from './yaml-text.ts';

const text = fc.oneof(
  fc.string(),
  fc.constantFrom('no', '80', '1:20', '*.a.test, /b', 'two\nlines\n', '# c'),
);
const value = fc.oneof(
  text,
  fc.constant(null),
  fc.array(text),
  fc.dictionary(fc.constantFrom('a', 'b'), text),
);
const service = fc.dictionary(fc.constantFrom('ports', 'command', 'labels'), value, { minKeys: 1 });
const style = fc.record({
  indent: fc.constantFrom(2, 4),
  indentSeq: fc.boolean(),
  collectionStyle: fc.constantFrom('any' as const, 'flow' as const),
});
const file = fc
  .tuple(service, service, style, fc.constantFrom('\n', '\r\n'))
  .map(([web, db, options, ending]) => {
    const yaml = stringify({ services: { web, db } }, options).replaceAll('\n', ending);
    return { web, db, yaml };
  });

it('sets keys in any style, and changes no other data', () => {
  const property = fc.property(file, text, text, ({ web, db, yaml }, first, route) => {
    const path = ['services', 'web', 'x-rollcall', 'route'];
    const edited = setValue(setValue(yaml, path, scalarText(first)), path, scalarText(route));
    expect(readData(prependValue(edited, 'name', 'shop'))).toEqual({
      name: 'shop',
      services: { web: { ...web, 'x-rollcall': { route } }, db },
    });
  });
  fc.assert(property);
});

it.each([
  ['a: &a { b: 1 }\nc: *a', 'a: &a { b: 1 }\nc: { <<: *a , d: 2 }'],
  ['c:\ne: 3', 'c: { d: 2 }\ne: 3'],
  ['c: # note\ne: 3', 'c: { d: 2 } # note\ne: 3'],
  ['c: {}', 'c: { d: 2 }'],
  ['c:\n  b: 1 # b\n\n# e\ne: 3', 'c:\n  b: 1 # b\n  d: 2\n\n# e\ne: 3'],
])('sets c.d in %j', (before, after) => {
  expect(setValue(before, ['c', 'd'], '2')).toBe(after);
});
