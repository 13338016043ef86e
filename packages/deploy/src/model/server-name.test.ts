import { expect, it } from 'vitest';
import { serverName } from './server-name.ts';

it.each([
  ['ssh://deploy@example.com', 'example.com'],
  ['SSH://me@corp@example.com:2222/run/docker.sock', 'example.com'],
  ['tcp://[2001:db8::1]:2376', '2001:db8::1'],
  ['unix:///var/run/docker.sock', undefined],
  [undefined, undefined],
])('the server of %s is %s', (host, name) => {
  expect(serverName(host)).toBe(name);
});
