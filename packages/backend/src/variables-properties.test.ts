import fc from 'fast-check';
import { expect, it } from 'vitest';
import { backendVariables } from './variables.ts';

const { check, checkStatus } = backendVariables({ port: 3000, check: 'tcp' });

it('accepts exactly the ascending ranges of HTTP statuses', () => {
  const status = fc.integer({ min: 50, max: 650 });
  fc.assert(
    fc.property(status, status, fc.constantFrom('-', ' - '), (least, most, dash) => {
      const isValid = least >= 100 && least <= most && most <= 599;
      expect(checkStatus.parse(`${least}${dash}${most}`)).toEqual(isValid ? { least, most } : undefined);
    }),
  );
});

it('keeps a health check path unchanged, and rejects one that has whitespace or "..", or is too long', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^\/[\w/~%?=&:@,;+-]{1,100}(\.html)?$/), (path) => {
      expect(check.parse(path)).toEqual({ by: 'http', path });
      expect(check.parse(`${path} x`)).toBeUndefined();
      expect(check.parse(`/..${path}`)).toBeUndefined();
      expect(check.parse(path.padEnd(129, 'x'))).toBeUndefined();
    }),
  );
});
