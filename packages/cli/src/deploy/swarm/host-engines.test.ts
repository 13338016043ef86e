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
