import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readLines } from './read-lines.ts';

it('stops after the requested lines, even if characters are split across chunks', async () => {
  const line = fc.string({ unit: fc.constantFrom(...'a é€😀') }).map((text) => `${text}\n`);
  const property = fc.asyncProperty(
    fc.array(line, { minLength: 1, maxLength: 3 }),
    line,
    async (lines, extra) => {
      const chunks = [...Buffer.from(lines.join('') + extra)].map((byte) => Buffer.of(byte));
      expect(await readLines(Readable.from(chunks) as Socket, 1_000, lines.length)).toBe(lines.join(''));
    },
  );
  await fc.assert(property);
});
