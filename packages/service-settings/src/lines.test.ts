import fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitLines } from './lines.ts';

it('reads back any quoted values, with any line endings and comments', () => {
  const setting = fc.record({ name: fc.stringMatching(/^[a-z][a-z-]{0,20}$/), value: fc.string() });
  const separator = fc.constantFrom('\n', '\r\n', '\r', '\n\n  # a=b\n');
  const property = fc.property(
    fc.array(setting),
    fc.constantFrom('"', "'"),
    separator,
    (settings, quote, end) => {
      const lines = settings.map(({ name, value }) => ` ${name} = ${quote}${value}${quote} ${end}`);
      expect(splitLines(lines.join(''))).toMatchObject(settings);
    },
  );
  fc.assert(property);
});
