import { expect, it } from 'vitest';
import { dnsWarning, spaceWarnings } from './check-server.ts';

const OWN = ['192.0.2.1', '172.17.0.1'];

it.each([
  [[], /no DNS record.*\(192.0.2.1\)/],
  [['192.0.2.9'], /points at 192.0.2.9 instead/],
  [['192.0.2.1', '2001:db8::9'], /points at 2001:db8::9 instead/],
])('reports the records %j', (records, text) => {
  expect(dnsWarning('shop.test', records, OWN)).toMatch(text);
});

it.each([
  ['a right record', ['192.0.2.1'], OWN],
  ['a failed lookup', undefined, OWN],
  ['a server behind NAT that is reached through a VPN', ['192.0.2.1'], ['10.0.0.4', '100.64.0.7']],
])('does not report %s', (_, records, own) => {
  expect(dnsWarning('shop.test', records, own)).toBeUndefined();
});

it('reports a full disk, but not what is unknown', () => {
  expect(
    spaceWarnings({ freeDiskBytes: 0, freeMemoryBytes: undefined, listeners: [], addresses: [] }),
  ).toEqual([expect.stringContaining('0 MiB of free disk space')]);
});
