import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseServerFacts } from './server-facts.ts';

it('reads the facts between any other output', () => {
  fc.assert(
    fc.property(fc.nat(), fc.ipV4(), fc.lorem(), (size, address, noise) => {
      const hex = Buffer.from(address.split('.').map(Number).reverse()).toString('hex').toUpperCase();
      const lines = [
        `MemAvailable:  ${size} kB`,
        `   0: ${hex}:0050 00000000:0000 0A`,
        `  12: ${'0'.repeat(24)}01000000:01BB 0 0A`,
        `addresses ${address}`,
        `disk /dev/vda1 9 4 ${size} 44% /`,
      ];
      expect(parseServerFacts(lines.join(`\n${noise}\n`))).toEqual({
        freeMemoryBytes: size * 1024,
        freeDiskBytes: size * 1024,
        listeners: [
          { address, port: 80 },
          { address: '::1', port: 443 },
        ],
        addresses: [address],
      });
    }),
  );
  expect(parseServerFacts('')).toEqual({ listeners: [], addresses: [] });
});
