import fc from 'fast-check';
import { expect, it } from 'vitest';
import { expandPasswordFiles } from './password-files.ts';

it('a password file becomes one setting per user, without comments, and stays if it has no users', () => {
  const user = fc.stringMatching(/^[a-z]{1,8}:\$apr1\$[a-zA-Z0-9]{8}\$[a-zA-Z0-9./]{22}$/);
  const entries = fc.array(fc.tuple(user, fc.constantFrom('', ':a comment', ':a:b')), { maxLength: 4 });
  fc.assert(
    fc.property(entries, fc.constantFrom('\n', '\r\n', '\n\n# note\n'), (list, separator) => {
      const file = list.map((entry) => entry.join('') + separator).join('');
      const expected = list.map(([text]) => `basic-auth=${text}`).join('\n') || 'basic-auth-file=/users';
      expect(expandPasswordFiles('timeout=5\nbasic-auth-file=/users', () => file)).toBe(
        `timeout=5\n${expected}`,
      );
    }),
  );
});
