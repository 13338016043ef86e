import { BlockList } from 'node:net';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { freeSubnets } from './subnets.ts';

it.each([
  ['an unused host', '', '172.18.0.0/22'],
  ["a VPN's default route", '128.0.0.0/1 via 10.8.0.1 dev tun0', '172.18.0.0/22'],
  ['a part of a cloud network', '172.18.32.0/20 dev eth0 scope link\r', '172.19.0.0/22'],
  ['a gateway', 'default via 172.18.200.1 dev eth0', '172.19.0.0/22'],
  ['a name server', 'nameserver 172.18.0.2', '172.19.0.0/22'],
  ['a route in another table', '172.16.0.0/12 dev tailscale0 table 52', '10.213.0.0/22'],
  ["another deploy's new bridge", '172.18.0.0/22 dev br-0123456789ab scope link', '172.18.4.0/22'],
  ['routes to all private networks', '10.0.0.0/8 dev eth0\n172.16.0.0/12 dev eth1', undefined],
])('chooses the first subnet for %s', (_, routes, expected) => {
  expect(freeSubnets(['172.17.0.0/16', 'fd00::/64'], routes)[0]).toBe(expected);
});

it("has subnets left once Docker's own are used up", () => {
  const used = Array.from({ length: 15 }, (_, index) => `172.${17 + index}.0.0/16`);
  expect(freeSubnets([...used, '192.168.0.0/16'], '')).toHaveLength(128);
});

it('never overlaps a network or a route', () => {
  const address = fc.tuple(fc.integer({ min: 16, max: 31 }), fc.nat(255)).map(([b, c]) => `172.${b}.${c}.0`);
  const contains = (range: string, other: string) => {
    const [[base = '', prefix], [start = '']] = [range.split('/'), other.split('/')];
    const list = new BlockList();
    list.addSubnet(base, Number(prefix));
    return list.check(start);
  };
  fc.assert(
    fc.property(address, fc.integer({ min: 8, max: 32 }), fc.boolean(), (base, prefix, isRoute) => {
      const taken = `${base}/${prefix}`;
      const free = isRoute ? freeSubnets([], `${taken} dev eth0`) : freeSubnets([taken], '');
      expect(free.filter((each) => contains(each, taken) || contains(taken, each))).toEqual([]);
    }),
    { numRuns: 25 },
  );
});
