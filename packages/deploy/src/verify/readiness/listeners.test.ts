import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseListening } from './listeners.ts';

const tcp = (local: string, state = '0A') => `   0: ${local} 00000000:0000 ${state} 00000000:00000000`;
const unix = (flags: string) => `0000000000000000: 00000002 00000000 ${flags} 0001 01  4711 /run/db.sock`;
const SOCKETS = {
  network: [tcp('00000000:1538'), tcp('020012AC:1539'), tcp(`${'0'.repeat(32)}:1538`)],
  local: [unix('00010000'), tcp('0100007F:1538'), tcp(`${'0'.repeat(24)}01000000:1538`)],
  nothing: [tcp('0B00007F:A001'), tcp('020012AC:1538', '01'), unix('00000000')],
};

it('reports the most reachable of any sockets', () => {
  fc.assert(
    fc.property(fc.shuffledSubarray(Object.values(SOCKETS).flat()), (lines) => {
      const [kind = 'nothing'] =
        Object.entries(SOCKETS).find(([, own]) => own.some((each) => lines.includes(each))) ?? [];
      expect(parseListening(['  sl  local_address', ...lines].join('\n'), [5432])).toBe(kind);
    }),
  );
});

it('knows nothing about an image without cat', () => {
  expect(parseListening('exec: "cat": executable file not found in $PATH', [5432])).toBeUndefined();
});
