import fc from 'fast-check';
import { expect, it } from 'vitest';
import { countLines, lineOf, NEWLINE, recordsOf } from './lines.ts';

it('lines of any bytes survive a round trip through records', () => {
  const bytes = fc.oneof(
    fc.constantFrom(0x00, 0x0d, 0x20),
    fc.nat(255).filter((byte) => byte !== NEWLINE),
  );
  const lines = fc.array(
    fc.array(bytes).map((line) => Buffer.from(line)),
    { minLength: 1 },
  );
  fc.assert(
    fc.property(fc.maxSafeNat(), fc.stringMatching(/^[a-z][a-z0-9-]{0,31}$/), lines, (at, service, texts) => {
      const records = recordsOf(
        at,
        service,
        Buffer.concat(texts.flatMap((text) => [text, Buffer.of(NEWLINE)])),
      );
      const parsed = records
        .toString('latin1')
        .split('\n')
        .slice(0, -1)
        .map((record) => lineOf(Buffer.from(record, 'latin1')));
      expect(countLines(records)).toBe(texts.length);
      expect(parsed).toEqual(texts.map((text) => ({ at, service, text })));
    }),
  );
});
