import fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { redact } from './redact.ts';

afterEach(() => vi.unstubAllEnvs());

it('removes the secrets of the repository and of the database', () => {
  const secrets = fc.array(fc.stringMatching(/^[!-)+-~]{8,20}$/), { minLength: 4, maxLength: 4 });
  fc.assert(
    fc.property(secrets, (all) => {
      const [password = '', inUrl, key = '', database] = all;
      vi.stubEnv('POSTGRES_PASSWORD', database);
      const repository = {
        location: `rest:http://me:${inUrl}@store/`,
        password,
        environment: { B2_ACCOUNT_KEY: key },
      };
      expect(redact(all.join(' '), repository)).toBe('*** *** *** ***');
    }),
  );
});

it('removes the password of any URL, and control characters', () => {
  expect(redact('mongodb://me:pw@db/\n\x1b[2J')).toBe('mongodb://me:***@db/\n [2J');
});
