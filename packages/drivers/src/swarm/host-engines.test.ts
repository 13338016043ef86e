import fc from 'fast-check';
import { expect, it } from 'vitest';
import { engineAddress } from './host-engines.ts';

it.for([
  ['ssh://deploy@one.example.com', '10.0.0.2', 'ssh://deploy@10.0.0.2'],
  ['ssh://deploy@one.example.com:2222/run/docker.sock', '10.0.0.2', 'ssh://deploy@10.0.0.2:2222'],
  ['ssh://[fd00::1]', 'fd00::2', 'ssh://[fd00::2]'],
  ['unix:///var/run/docker.sock', '10.0.0.2', 'ssh://10.0.0.2'],
] as const)('with the manager at %s, the host at %s is reached at %s', ([manager, address, expected]) => {
  expect(engineAddress({ name: 'two', address }, {}, manager)).toBe(expected);
});

it('the file names a host in any letter case', () => {
  const hosts = { Two: 'ssh://two.example.com' };
  expect(engineAddress({ name: 'two', address: '10.0.0.2' }, { hosts }, 'ssh://one')).toBe(hosts.Two);
});

it("reaches any host with the manager's user and port", () => {
  const ip = fc.oneof(fc.ipV4(), fc.ipV6());
  const user = fc.stringMatching(/^([a-z][\w.-]{0,8}@)?$/);
  const port = fc.stringMatching(/^(:[1-9]\d{0,3})?$/);
  const bracketed = (host: string) => (host.includes(':') ? `[${host}]` : host);
  const property = fc.property(
    user,
    fc.oneof(ip, fc.domain()),
    port,
    ip,
    (login, manager, suffix, address) => {
      expect(
        engineAddress({ name: 'two', address }, {}, `ssh://${login}${bracketed(manager)}${suffix}`),
      ).toBe(`ssh://${login}${bracketed(address)}${suffix}`);
    },
  );
  fc.assert(property);
});
