import fc from 'fast-check';
import { expect, it } from 'vitest';
import { OVERRIDE, parseWritten } from './yaml.ts';

it('keeps the spelling of a value that looks like a number', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^\d{1,20}([e.]\d{1,4})?$/), (text) => {
      const { value } = parseWritten(`value: ${text}`) as { value: unknown };
      expect(String(value)).toBe(text);
    }),
  );
});

it('applies !reset and !override to any mapping', () => {
  fc.assert(
    fc.property(fc.dictionary(fc.stringMatching(/^[a-z]{1,8}$/), fc.string()), (mapping) => {
      const text = JSON.stringify(mapping);
      expect(parseWritten(`a: ${text}\nb: !reset ${text}\nc: !override ${text}`)).toEqual({
        a: mapping,
        b: null,
        c: { ...mapping, [OVERRIDE]: true },
      });
    }),
  );
});

it('does not throw for invalid YAML', () => {
  const unit = fc.constantFrom('a: ', '<<: ', '- ', '&x ', '*x ', '!reset ', '!override ', ...'\n {}[]"1');
  fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      expect(() => parseWritten(text)).not.toThrow();
    }),
  );
});
