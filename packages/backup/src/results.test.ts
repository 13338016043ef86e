import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseOutcome } from './results.ts';

it('finds the outcome among other output, but not a truncated one', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.string(), (summary, noise) => {
      const line = JSON.stringify({ result: { summary } });
      expect(parseOutcome('load', `${noise}\n${line}\r\n${noise}`)).toEqual({ result: { summary } });
      expect(parseOutcome('load', line.slice(0, -1))).toBeUndefined();
    }),
  );
});

it('accepts an error code of a later version', () => {
  expect(parseOutcome('list', '{"error":{"code":"NEW","message":"why"}}')).toEqual({
    error: { code: 'FAILED', message: 'why' },
  });
});
