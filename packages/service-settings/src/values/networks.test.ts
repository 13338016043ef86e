import { BlockList, isIP } from 'node:net';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hexPrefixes, parseNetworks, withoutHostBits } from './networks.ts';

it.each([
  ['192.168.1.7/24', '192.168.1.0/24'],
  ['10.1.2.3', '10.1.2.3'],
  ['1.2.3.4/0', '0.0.0.0/0'],
  ['fd00::1:2/64', 'fd00::/64'],
  ['::ffff:10.1.2.3/120', '::ffff:a01:200/120'],
])('%s is %s', (network, first) => {
  expect(withoutHostBits(network)).toBe(first);
});

it('a range keeps its addresses when its host bits are cleared', () => {
  fc.assert(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), fc.nat(32), (address, bits) => {
      expect(parseNetworks(`${address}/${bits}`)).toHaveLength(1);
      const family = isIP(address) === 4 ? 'ipv4' : 'ipv6';
      const list = new BlockList();
      list.addSubnet(withoutHostBits(`${address}/${bits}`).split('/')[0] ?? '', bits, family);
      expect(list.check(address, family)).toBe(true);
    }),
  );
});

it.each([
  ['0.0.0.0/0', ['8:']],
  ['192.0.2.7', ['8:C0000207']],
  ['172.20.1.1/12', ['8:AC1']],
  ['100.64.0.0/10', ['8:644', '8:645', '8:646', '8:647']],
  ['fc00::/7', ['32:FC', '32:FD']],
  ['::1', [`32:${'0'.repeat(31)}1`]],
])('%s has the hex prefixes %j', (network, expected) => {
  expect(hexPrefixes(network)).toEqual(expected);
});
