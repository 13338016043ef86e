import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isNewer } from './build.ts';

it('orders builds by version, and then by the date of the commit', () => {
  const versions = ['0.1.0', '0.2.0-rc.2', '0.2.0-rc.10', '0.2.0', '0.2.1', '0.10.0', '1.0.0'];
  const build = fc.record({ version: fc.constantFrom(...versions), committedAt: fc.nat(3) });
  fc.assert(
    fc.property(build, build, (one, other) => {
      const order =
        versions.indexOf(one.version) - versions.indexOf(other.version) ||
        one.committedAt - other.committedAt;
      expect(isNewer({ ...one, sources: 'aa' }, { ...other, sources: 'bb' })).toBe(order > 0);
    }),
  );
});

it('a later commit is not newer if it has the same sources, or if the other date is unknown', () => {
  const later = { version: '0.2.0', sources: 'aa', committedAt: 2 };
  expect(isNewer(later, { ...later, committedAt: 1 })).toBe(false);
  expect(isNewer(later, { version: '0.2.0', sources: 'bb' })).toBe(false);
});
