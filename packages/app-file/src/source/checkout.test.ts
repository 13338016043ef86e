import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseRemote } from './checkout.ts';

it('gives every address of a repository one location, without its credentials', () => {
  const word = fc.stringMatching(/^[a-zA-Z][a-zA-Z0-9-]{3,8}$/);
  const suffix = fc.constantFrom('', '/', '.git', '.git/');
  fc.assert(
    fc.property(
      word,
      fc.array(word, { minLength: 1 }),
      fc.string(),
      suffix,
      (name, segments, password, end) => {
        const [host, path] = [`${name}.test`, segments.join('/')];
        for (const start of [
          `git@${host}:`,
          `${host}:/`,
          `ssh://git@${host}:2222/`,
          `https://ci:${password}@${host}/`,
        ]) {
          expect(parseRemote(start + path + end, '/')).toBe(`${host}/${path}`.toLowerCase());
        }
      },
    ),
  );
});

it.each([
  ['git@ssh.dev.azure.com:v3/acme/web/shop', 'ssh.dev.azure.com/acme/web/shop'],
  ['https://acme@dev.azure.com/acme/web/_git/shop', 'dev.azure.com/acme/web/shop'],
  ['https://git.test/scm/acme/shop.git', 'git.test/acme/shop'],
  ['ssh://git@[::1]:22/shop', '[::1]/shop'],
  ['file:///srv/Shop.git', '/srv/Shop'],
  ['../shop/.git', '/home/shop'],
])('reads %s', (url, location) => {
  expect(parseRemote(url, '/home/clone')).toBe(location);
});
