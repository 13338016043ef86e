import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { farewellLine, parseFarewell, sayFarewell } from './farewell.ts';
import { IdentityServer } from './identity.ts';

const s1 = { name: 's1', boot: 'b1' };
const server = await IdentityServer.listen({ name: 'ha', boot: 'b2' }, 0);
const at = { address: '127.0.0.1', port: server.port };

afterEach(() => void vi.useRealTimers());

test('a farewell is accepted only from a known node', async () => {
  const onFarewell = vi.fn(async () => true);
  server.onFarewell = onFarewell;
  // A stalled process would exceed the timeout.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  expect(await sayFarewell(s1, at)).toBe(true);
  vi.useRealTimers();
  expect(onFarewell).toHaveBeenCalledWith(s1, '127.0.0.1');
  server.onFarewell = async () => false;
  expect(await sayFarewell(s1, at)).toBe(false);
});

test('a node of an earlier release does not respond, and causes no delay', async () => {
  server.onFarewell = undefined;
  expect(await sayFarewell(s1, at)).toBe(false);
});

test('no other line is a farewell', () => {
  expect(parseFarewell(farewellLine(s1))).toEqual(s1);
  for (const line of ['left s1\n', 'left s1 b1', 'details\n', 'left s1 b1 x\n']) {
    expect(parseFarewell(line)).toBeUndefined();
  }
});

test('a farewell survives a round trip, and no truncated line is accepted', () => {
  const farewells = fc.record({
    name: fc.stringMatching(/^[\w.-]{1,63}$/),
    boot: fc.stringMatching(/^[0-9a-f]{12}$/),
  });
  fc.assert(
    fc.property(farewells, fc.nat(), (farewell, cut) => {
      const line = farewellLine(farewell);
      expect(parseFarewell(line)).toEqual(farewell);
      expect(parseFarewell(line.slice(0, cut % line.length))).toBeUndefined();
    }),
  );
});
