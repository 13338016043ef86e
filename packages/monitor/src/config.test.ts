import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseConfig } from './config.ts';

it('reads a file with a byte-order mark and CRLF', () => {
  expect(parseConfig('\ufeff{\r\n"app": "shop"}\r\n')).toEqual({ app: 'shop', intervalMs: 10_000 });
});

it('never quotes an invalid file', () => {
  const text = JSON.stringify({ app: 'shop', webhook: { url: 'secret', format: 'json' } });
  expect(() => parseConfig(text)).toThrow(/^\S+ has no valid "webhook.url"$/);
  fc.assert(
    fc.property(fc.nat(text.length - 1), (length) => {
      expect(() => parseConfig(text.slice(0, length))).toThrow(/^\S+ is not a JSON object$/);
    }),
  );
});
