import { frameOf, outputOf } from '@rollcall/docker';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { framed } from './terminal-log.ts';

it('a log is the same with and without a terminal, wherever it is split', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.string()), fc.boolean(), fc.nat(20), async (lines, hasTerminal, at) => {
      const text = lines.join('\r\n');
      const bytes = hasTerminal ? Buffer.from(text) : frameOf('stderr', Buffer.from(text));
      expect((await outputOf(framed([bytes.subarray(0, at), bytes.subarray(at)]))).both).toBe(text);
    }),
  );
});
