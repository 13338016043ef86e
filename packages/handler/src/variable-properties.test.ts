import fc from 'fast-check';
import { expect, it } from 'vitest';
import { integer } from './variable.ts';

const base = { about: '', fallback: undefined };

it('a duration is accepted with any spelling of its unit, if and only if it is in range', () => {
  const { parse } = integer({ ...base, name: 'ROLLCALL_TEST_SECONDS', min: 10, max: 7_200 });
  const units = fc.constantFrom(...Object.entries({ '': 1, s: 1, ' S': 1, m: 60, ' m': 60, H: 3_600 }));
  fc.assert(
    fc.property(fc.nat(200), units, (count, [unit, size]) => {
      const seconds = count * size;
      expect(parse(`${count}${unit}`)).toBe(seconds >= 10 && seconds <= 7_200 ? seconds : undefined);
      for (const text of [`${count}MB`, `-${count}${unit}`, `${count}.5${unit}`])
        expect(parse(text)).toBeUndefined();
    }),
  );
});
