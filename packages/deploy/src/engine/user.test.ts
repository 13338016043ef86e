import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Engine } from './engine.ts';
import { resolveUserId } from './user.ts';

it.each([
  ['', 0],
  ['7373:7373', 7373],
  ['www', 33],
  ['www:staff', 33],
])('the user %j has the number %i', async (user, number) => {
  const engine: Partial<Engine> = {
    userOf: async () => user,
    readFile: async () => 'root:x:0:0::/:/bin/sh\nwww-data:x:44:44::/:\nwww:x:33:33::/:\n',
  };
  expect(await resolveUserId(engine as Engine, 'id')).toBe(number);
});

it('finds every user in /etc/passwd, even if one name is a prefix of another', async () => {
  const accounts = fc.dictionary(fc.stringMatching(/^[ab][a1-]{0,2}$/), fc.nat(), { minKeys: 1 });
  const property = fc.asyncProperty(accounts, async (ids) => {
    const lines = Object.entries(ids).map(([name, id]) => `${name}:x:${id}:7::/:/bin/sh\n`);
    for (const [name, id] of Object.entries(ids)) {
      const engine: Partial<Engine> = { userOf: async () => name, readFile: async () => lines.join('') };
      expect(await resolveUserId(engine as Engine, 'id')).toBe(id);
    }
  });
  await fc.assert(property);
});
