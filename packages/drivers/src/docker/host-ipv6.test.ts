import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseHostIpv6 } from './host-ipv6.ts';

const ZERO = '0'.repeat(32);
const address = (scope: string, name: string) =>
  `/proc/net/if_inet6:${ZERO} 02 40 ${scope} 80 ${name.padStart(8)}\r\n`;

it.each([
  ['a kernel without IPv6', '', false],
  ['loopback and link-local addresses', address('10', 'lo') + address('20', 'eth0'), false],
  ["Docker's bridges", address('00', 'docker0') + address('00', 'br-0123456789ab'), false],
  ['a global address', address('10', 'lo') + address('00', 'br-lan'), true],
])('finds out whether clients can use %s', (_, text, hasAddress) => {
  expect(parseHostIpv6(text)).toEqual({ hasAddress, autoconfigured: [] });
});

it('lists the interfaces with an advertised route, unless they have accept_ra=2', () => {
  const link = fc.record({
    name: fc.stringMatching(/^[a-z][a-z0-9.-]{0,14}$/),
    isAdvertised: fc.boolean(),
    mode: fc.nat(2),
  });
  fc.assert(
    fc.property(fc.uniqueArray(link, { selector: ({ name }) => name }), (links) => {
      const lines = links.flatMap(({ name, isAdvertised, mode }) => [
        `/proc/net/ipv6_route:${ZERO} 00 ${ZERO} 00 ${ZERO} 00000400 00000001 00000000 ${isAdvertised ? '00450003' : '00400003'} ${name.padStart(8)}`,
        `/proc/sys/net/ipv6/conf/${name}/accept_ra:${mode}`,
      ]);
      expect(parseHostIpv6(lines.join('\r\n')).autoconfigured).toEqual(
        links.filter(({ isAdvertised, mode }) => isAdvertised && mode !== 2).map(({ name }) => name),
      );
    }),
  );
});
