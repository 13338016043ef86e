import fc from 'fast-check';
import { expect, test } from 'vitest';
import { generateGossipKey, parseGossipKey } from './gossip-key.ts';

const base64 = (bytes: number) => Buffer.alloc(bytes, 0xfb).toString('base64');

test('a generated key is a key of 32 bytes, and never the same', () => {
  const key = generateGossipKey();
  expect(parseGossipKey(key)).toBe(key);
  expect(Buffer.from(key, 'base64')).toHaveLength(32);
  expect(generateGossipKey()).not.toBe(key);
});

test.each([16, 24, 32])('%i bytes are a key, with the newline of the file it came from', (bytes) => {
  expect(parseGossipKey(`${base64(bytes)}\n`)).toBe(base64(bytes));
});

test.each([
  ['', '0 bytes'],
  [base64(15), '15 bytes'],
  [base64(64), '64 bytes'],
  ['not base64!', 'not base64'],
  [base64(32).replaceAll('+', '-').replaceAll('/', '_'), 'not base64'],
  [base64(32).replace('=', ''), 'not base64'],
])('%j is rejected, and not shown', (text, why) => {
  expect(() => parseGossipKey(text)).toThrow(
    expect.objectContaining({ code: 'GOSSIP_KEY_INVALID', message: expect.stringContaining(why) }),
  );
  if (text) expect(() => parseGossipKey(text)).toThrow(expect.not.stringContaining(text));
});

test('a key is accepted if and only if it has an AES key size, regardless of surrounding whitespace', () => {
  const sizes = fc.oneof(fc.constantFrom(16, 24, 32), fc.nat(40));
  const keys = sizes.chain((size) => fc.uint8Array({ minLength: size, maxLength: size }));
  const padding = fc.constantFrom('', ' ', '\n', '\r\n', '\ufeff');
  let accepted = 0;
  fc.assert(
    fc.property(keys, padding, padding, (bytes, before, after) => {
      const key = Buffer.from(bytes).toString('base64');
      const parse = () => parseGossipKey(before + key + after);
      if ([16, 24, 32].includes(bytes.length)) {
        accepted += 1;
        expect(parse()).toBe(key);
      } else expect(parse).toThrow(`has ${bytes.length} bytes`);
    }),
  );
  expect(accepted).toBeGreaterThan(30);
});
