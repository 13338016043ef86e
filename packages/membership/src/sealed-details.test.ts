import fc from 'fast-check';
import { expect, it } from 'vitest';
import { digestOf, formatDetails } from './details.ts';
import { discloseDetails } from './disclosure.ts';
import { generateGossipKey } from './gossip-key.ts';
import { openDetails, sealDetails } from './sealed-details.ts';
import type { MemberRecord } from './wire.ts';

const key = generateGossipKey();
const claims = [{ route: 'shop.example', since: 5 }];
const text = formatDetails({ claims, settings: 'request-header=X-Key: secret' });
const digest = digestOf(text);

it('only the gossip key opens sealed settings', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (settings) => {
      const plain = formatDetails({ claims, settings });
      const sealed = sealDetails(plain, key);
      expect(sealed).not.toMatch(/"set"|\n/);
      expect(openDetails(sealed, digestOf(plain), key)).toEqual({ claims, settings });
      expect(sealed).not.toContain(digestOf(plain));
      expect(openDetails(sealed, digestOf(plain))).toBeUndefined();
      expect(openDetails(sealed, digestOf(plain), generateGossipKey())).toBeUndefined();
    }),
  );
});

it('details must match the digest in the tags', () => {
  const sealed = sealDetails(text, key);
  expect(openDetails(sealed.replace('shop.example', 'other.example'), digest, key)).toBeUndefined();
  expect(openDetails(sealed, '0'.repeat(16), key)).toBeUndefined();
  expect(openDetails(text, '0'.repeat(16), key)).toBeUndefined();
});

it('unsealed details from a node of an earlier version are accepted', () => {
  expect(openDetails(text, digest, key)).toEqual({ claims, settings: 'request-header=X-Key: secret' });
});

it('settings go in the clear only to the address of a live balancer', () => {
  const member = (last: number, role: string, Status: string) =>
    ({ Addr: Buffer.from([10, 0, 0, last]), Status, Tags: { role } }) as unknown as MemberRecord;
  const members = [
    member(1, 'balancer', 'alive'),
    member(2, 'backend', 'alive'),
    member(3, 'balancer', 'left'),
  ];
  const seesSecret = (last: number) =>
    discloseDetails(text, `10.0.0.${last}`, members, key).includes('secret');
  expect([1, 2, 3, 4].map(seesSecret)).toEqual([true, false, false, false]);
});
