import { isIP } from 'node:net';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatEndpoint, ipLiteral, parseEndpoint } from './endpoint.ts';

test.each([
  ['rollcall', 'rollcall', 7946],
  ['rollcall:8000', 'rollcall', 8000],
  ['tasks.web_app', 'tasks.web_app', 7946],
  ['10.0.0.1', '10.0.0.1', 7946],
  ['10.0.0.1:1', '10.0.0.1', 1],
  ['::1', '::1', 7946],
  ['[2001:db8::1]', '2001:db8::1', 7946],
  ['[2001:db8::1]:65535', '2001:db8::1', 65_535],
])('%s is %s, port %i', (text, host, port) => {
  expect(parseEndpoint(text, 7946)).toEqual({ host, port });
});

test.each(['', ':80', 'a:0', 'a:65536', 'a:b', 'a b', 'a:1:2', '[host]:1', '[::1', 'http://a', 'a/b', '-x'])(
  '%j is neither a host nor an address',
  (text) => {
    expect(parseEndpoint(text, 7946)).toBeUndefined();
  },
);

test('IPv6 is put in brackets before a port', () => {
  expect([formatEndpoint('10.0.0.1', 1), formatEndpoint('::1', 1)]).toEqual(['10.0.0.1:1', '[::1]:1']);
});

const hex = (text: string) => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));

test.each([
  ['0a000001', '10.0.0.1'],
  ['0000 0000 0000 0000 0000 ffff 0a00 0001', '10.0.0.1'],
  ['2001 0db8 0000 0000 0000 0000 0000 0001', '2001:db8::1'],
  ['fe80 0000 0000 0000 0001 0002 0003 0004', 'fe80::1:2:3:4'],
])('the bytes %s are the address %s', (bytes, literal) => {
  expect(ipLiteral(hex(bytes))).toBe(literal);
});

test('4 or 16 bytes are always an address, others never', () => {
  const ofLength = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
  let addresses = 0;
  fc.assert(
    fc.property(fc.oneof(ofLength(4), ofLength(16), fc.uint8Array({ maxLength: 20 })), (bytes) => {
      const literal = ipLiteral(bytes);
      expect(literal !== undefined).toBe(bytes.length === 4 || bytes.length === 16);
      if (literal === undefined) return;
      addresses += 1;
      expect(isIP(literal)).toBeGreaterThan(0);
    }),
  );
  expect(addresses).toBeGreaterThan(50);
});
