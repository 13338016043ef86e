import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitLines } from './split-lines.ts';

const BYTES_MAX = 12;
const text = fc.string({ unit: fc.constantFrom(...'a é€😀') });

it('yields the complete lines within the limit, wherever the chunks end', async () => {
  const sizes = fc.infiniteStream(fc.integer({ min: 1, max: 40 }));
  const property = fc.asyncProperty(fc.array(text), text, sizes, async (texts, incomplete, sizes) => {
    const lines = texts.map((each) => `${each}\n`);
    const chunks: Buffer[] = [];
    for (let rest = Buffer.from(lines.join('') + incomplete); rest.length > 0; ) {
      const size = sizes.next().value;
      chunks.push(rest.subarray(0, size));
      rest = rest.subarray(size);
    }
    const found = await Readable.from(splitLines(Readable.from(chunks), BYTES_MAX)).toArray();
    expect(found).toEqual(lines.filter((line) => Buffer.byteLength(line) <= BYTES_MAX));
  });
  await fc.assert(property);
});
