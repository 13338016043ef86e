import fc from 'fast-check';
import { expect, it } from 'vitest';
import { httpsVariables } from './variables.ts';

const { httpsSecret, acmeBinding } = httpsVariables;
const key = fc.uint8Array({ minLength: 32, maxLength: 64 }).map((bytes) => Buffer.from(bytes));
const encoding = fc.constantFrom<BufferEncoding>('base64', 'base64url');

it('accepts a secret in either base64 alphabet, unless it is short or damaged', () => {
  fc.assert(
    fc.property(key, encoding, (bytes, alphabet) => {
      expect(httpsSecret.parse(bytes.toString(alphabet))).toEqual(bytes);
      expect(httpsSecret.parse(bytes.subarray(0, 31).toString(alphabet))).toBeUndefined();
      expect(httpsSecret.parse(`!${bytes.toString(alphabet)}`)).toBeUndefined();
    }),
  );
});

it('splits an external account binding, and requires its key ID', () => {
  fc.assert(
    fc.property(fc.uuid(), key, encoding, (keyId, bytes, alphabet) => {
      const hmacKey = bytes.toString(alphabet);
      expect(acmeBinding.parse(`${keyId}:${hmacKey}`)).toEqual({ keyId, hmacKey });
      expect(acmeBinding.parse(`:${hmacKey}`)).toBeUndefined();
    }),
  );
});
