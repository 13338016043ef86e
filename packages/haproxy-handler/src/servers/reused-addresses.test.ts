import { expect, it } from 'vitest';
import { backend, registered, viewOf } from '../examples.ts';
import { candidatesOf } from './candidates.ts';
import { supersededServers } from './reused-addresses.ts';

const address = '10.0.0.7';

it.each([
  ['a removed node and its successor', 7846, true],
  ['two sidecars of one app', 7847, undefined],
])('distinguishes a reused address from a conflict: %s', (_, identityPort, expected) => {
  const view = viewOf(
    backend('s1', { address, identityPort: 7846 }),
    backend('s2', { address, identityPort }),
  );
  const { rejected } = candidatesOf(view, [], { name: 'ha', ports: [] }, () => undefined);
  expect(rejected.map(({ name, isAddressReused }) => [name, isAddressReused])).toEqual([['s2', expected]]);
});

it('finds the servers whose address a newer node has taken over', () => {
  const servers = [
    registered('s1', { address, identityPort: 7846, since: 2 }),
    registered('s2', { address, identityPort: 7846, since: 3 }),
    registered('s3', { address, identityPort: 7846, since: 1 }),
    registered('s4', { address, identityPort: 7847 }),
    registered('s5', { address }),
    registered('s6', { address }),
  ];
  expect([...supersededServers(servers)].map(({ name }) => name)).toEqual(['s1', 's3']);
});
